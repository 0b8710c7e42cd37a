import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describeNeeding } from "@lenj/base/testing";
import { linkLayer } from "./linked-tree.js";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(`${tmpdir()}/lenj-linked-`);
});
afterEach(() => rmSync(folder, { recursive: true }));

function layerOf(text: string) {
  const source = mkdtempSync(`${folder}/source-`);
  mkdirSync(`${source}/bin`);
  writeFileSync(`${source}/bin/program`, text);
  symlinkSync("/etc", `${source}/outside`);
  execFileSync("tar", ["-cf", `${source}.tar`, "--mtime=@0", "-C", source, "bin", "outside"]);
  const file = `${source}.tar`;
  return { file, digest: `sha256:${createHash("sha256").update(readFileSync(file)).digest("hex")}`, kept: `${folder}/kept` };
}

/** Returns the path of the program in a new store. */
async function programIn(layer: ReturnType<typeof layerOf>): Promise<string> {
  const store = mkdtempSync(`${folder}/store-`);
  await linkLayer({ ...layer, store });
  const [key] = readdirSync(`${store}/rootfs`);
  expect(readdirSync(`${store}/users/${key}`)).toEqual([]);
  return `${store}/rootfs/${key}/bin/program`;
}

describeNeeding(["namespaces"], "a linked layer", () => {
  it("is unpacked once, and only the last one is kept", async () => {
    const layer = layerOf("one");
    const [first, second] = [await programIn(layer), await programIn(layer)];
    expect([readFileSync(second, "utf8"), statSync(second).ino]).toEqual(["one", statSync(first).ino]);
    expect(readFileSync(await programIn(layerOf("two")), "utf8")).toBe("two");
    expect(readdirSync(layer.kept)).toHaveLength(1);
  });

  it.each([
    ["changed", (path: string) => writeFileSync(path, "bad")],
    ["deleted", (path: string) => rmSync(path)],
  ])("is unpacked again if a kept file was %s", async (_, damage) => {
    const layer = layerOf("one");
    await programIn(layer);
    damage(`${layer.kept}/${readdirSync(layer.kept)[0]}/bin/program`);
    expect(readFileSync(await programIn(layer), "utf8")).toBe("one");
  });

  it("is refused if its archive is damaged", async () => {
    const store = `${folder}/store`;
    await expect(linkLayer({ ...layerOf("bad"), digest: layerOf("one").digest, store })).rejects.toThrow("is damaged");
    expect(readdirSync(`${store}/rootfs`)).toEqual([]);
  });
});
