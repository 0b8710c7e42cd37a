import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@lenj/base";
import { TestRegistry } from "../../testing/test-registry.js";
import { observeNodePrivileges } from "../host/node-facts.js";
import { Launcher } from "../launcher/launcher.js";
import { ImageStore } from "./image-store.js";

describe("ImageStore", () => {
  let directory: string;
  let registry: TestRegistry;
  const open = (mirror: string, node = "."): ImageStore => {
    const privileges = observeNodePrivileges();
    return new ImageStore({
      indexDirectory: join(directory, node),
      storeDirectory: join(directory, "images"),
      userName: `node${node}`,
      mirrors: [mirror],
      privileges,
      launcher: new Launcher(join(directory, node, "bin"), privileges.architecture),
      logger: silentLogger,
    });
  };
  const signal = new AbortController().signal;

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), "lenj-images-"));
    registry = new TestRegistry();
    await registry.listen();
  });
  afterEach(async () => {
    await registry.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it("flattens layers: whiteouts, opaque directories, hard links, setuid, links that lead out", async () => {
    const long = `${"d".repeat(90)}/${"f".repeat(90)}`;
    await registry.add({
      name: "library/layers:1",
      layers: [
        [
          { header: { name: "a/", type: "directory" } },
          { header: { name: "a/old" }, content: "old" },
          { header: { name: "b/", type: "directory" } },
          { header: { name: "b/below" }, content: "x" },
          { header: { name: "gone" }, content: "x" },
          { header: { name: "out", type: "symlink", linkname: "../../../../../../tmp" } },
        ],
        [
          { header: { name: ".wh.gone" } },
          { header: { name: "b/.wh..wh..opq" } },
          { header: { name: "b/new" }, content: "new" },
          { header: { name: "a/hard", type: "link", linkname: "a/old" } },
          { header: { name: "su", mode: 0o4755 }, content: "s" },
          { header: { name: long }, content: "long" },
          { header: { name: "out/lenj-escaped" }, content: "in" },
          { header: { name: "../lenj-dots" }, content: "in" },
        ],
      ],
    });
    const store = open(registry.url);
    const id = await store.pull("layers:1", undefined, signal);
    const image = store.find("docker.io/library/layers:1");
    expect(image?.id).toBe(id);
    const root = image?.rootfs ?? "";
    expect(existsSync(join(root, "gone"))).toBe(false);
    expect(readdirSync(join(root, "b"))).toEqual(["new"]);
    expect(statSync(join(root, "a/hard")).ino).toBe(statSync(join(root, "a/old")).ino);
    expect(lstatSync(join(root, "su")).mode & 0o7777).toBe(0o4755);
    expect(readFileSync(join(root, long), "utf8")).toBe("long");
    expect(existsSync("/tmp/lenj-escaped")).toBe(false);
    expect(readFileSync(join(root, "tmp/lenj-escaped"), "utf8")).toBe("in");
    expect(readFileSync(join(root, "lenj-dots"), "utf8")).toBe("in");
    expect(
      open(registry.url)
        .list()
        .map((entry) => entry.repoTags),
    ).toEqual([["docker.io/library/layers:1"]]);
    store.remove("layers:1");
    expect(existsSync(root)).toBe(false);
  });

  it("refuses content whose digest is wrong, and says NOT_FOUND for what nobody has", async () => {
    await registry.add({ name: "library/bad:latest", layers: [[{ header: { name: "f" }, content: "x" }]] });
    registry.corruptBlobs();
    const store = open(registry.url);
    await expect(store.pull("bad", undefined, signal)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(store.list()).toEqual([]);
    await expect(store.pull("127.0.0.1:1/none:1", undefined, signal)).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("measures an image with a link to itself, and removes only its own old drafts", async () => {
    await registry.add({ name: "library/loop:1", layers: [[{ header: { name: "self", type: "symlink", linkname: "self" } }]] });
    const drafts = ["notes", `${"a".repeat(64)}-${"b".repeat(12)}`].map((name) => join(directory, "images", "drafts", name));
    for (const draft of drafts) {
      mkdirSync(draft, { recursive: true });
      utimesSync(draft, 0, 0);
    }
    const store = open(registry.url);
    expect(drafts.map((draft) => existsSync(draft))).toEqual([true, false]);
    const before = store.usage().usedInodes;
    await store.pull("loop:1", undefined, signal);
    // The tree, the link, and the directory and file that record the tree's user.
    expect(store.usage().usedInodes).toBe(before + 4);
  });

  it("is filled once by nodes that share it and want the same at once, also after one was killed over it", async () => {
    const files = [{ header: { name: "f" }, content: "x" }];
    const id = await registry.add({ name: "library/shared:1", layers: [files] });
    const stores = ["a", "b", "c"].map((node) => open(registry.url, node));
    writeFileSync(join(directory, "images", "drafts", `${id.slice("sha256:".length)}.work`), "");
    expect(await Promise.all(stores.map((store) => store.pull("shared:1", undefined, signal)))).toEqual([id, id, id]);
    const { layers } = JSON.parse(registry.manifest("library/shared:1")) as { layers: { digest: string }[] };
    expect(registry.requests.filter((request) => request.includes(`blobs/${layers[0]?.digest}`))).toHaveLength(1);
    for (const store of stores) expect(readFileSync(join(store.find("shared:1")?.rootfs ?? "", "f"), "utf8")).toBe("x");
    expect(readdirSync(join(directory, "images", "drafts"))).toEqual([]);
  });
});
