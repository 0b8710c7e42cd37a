import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { provideLayer } from "./cached-layer.js";
import { ImageStore, mediaTypes } from "./image-store.js";
import { looksIntact } from "./repair.js";

let top: string;
let cache: ImageStore;
let made: number;
beforeEach(() => {
  top = mkdtempSync(`${tmpdir()}/lenj-layer-`);
  cache = new ImageStore(`${top}/cache`);
  made = 0;
});
afterEach(() => rmSync(top, { recursive: true }));

async function provide(recipe: string): Promise<string> {
  const store = new ImageStore(mkdtempSync(`${top}/lab-`));
  const make = () => store.putBytes(Buffer.from(`layer ${++made}`), mediaTypes.layerTar);
  return store.blobPath((await provideLayer({ store, cache, recipe, make })).digest);
}

describe("provideLayer()", () => {
  it("links the layer of an earlier lab", async () => {
    const [first, second] = [await provide("a"), await provide("a")];
    expect([made, statSync(second).ino]).toEqual([1, statSync(first).ino]);
    expect(looksIntact(cache)).toBe(true);
  });

  it("replaces the cached layer when the recipe changes", async () => {
    const [first] = [await provide("a"), await provide("b"), await provide("b")];
    expect([made, statSync(first).nlink, readdirSync(`${cache.folder}/blobs`).length]).toEqual([2, 1, 3]);
  });

  it("makes the layer if the cache has lost its files", async () => {
    await provide("a");
    for (const name of readdirSync(`${cache.folder}/blobs`)) rmSync(`${cache.folder}/blobs/${name}`);
    expect(statSync(await provide("a")).size).toBe("layer 2".length);
  });
});
