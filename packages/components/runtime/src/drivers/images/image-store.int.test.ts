import { once } from "node:events";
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
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { silentLogger } from "@lenj/base";
import { describeNeeding } from "@lenj/base/testing";
import { type TestFile, TestRegistry } from "../../testing/test-registry.js";
import { observeNodePrivileges } from "../host/node-facts.js";
import { Launcher } from "../launcher/launcher.js";
import { ImageStore } from "./image-store.js";
import { LayerStack } from "./layer-stack.js";

describe("ImageStore", () => {
  let directory: string;
  let registry: TestRegistry;
  const launchers: Launcher[] = [];
  const open = (mirror: string, node = "."): ImageStore => {
    const privileges = observeNodePrivileges();
    const launcher = new Launcher(join(directory, node, "bin"), privileges.architecture);
    launchers.push(launcher);
    return new ImageStore({
      indexDirectory: join(directory, node),
      storeDirectory: join(directory, "images"),
      userName: `node${node}`,
      mirrors: [mirror],
      privileges,
      launcher,
      logger: silentLogger,
    });
  };
  const signal = new AbortController().signal;
  const trees = (): string[] => readdirSync(join(directory, "images/rootfs")).map((key) => join(directory, "images/rootfs", key));
  const filesOf = (store: ImageStore, name: string): LayerStack => new LayerStack(store.find(name)?.layers ?? []);
  const layerOf = (...names: string[]): TestFile[] => names.map((name) => ({ header: { name }, content: name }));
  const downloadsOf = (name: string): number[] =>
    (JSON.parse(registry.manifest(`library/${name}`)) as { layers: { digest: string }[] }).layers.map(
      ({ digest }) => registry.requests.filter((request) => request.includes(`blobs/${digest}`)).length,
    );

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), "lenj-images-"));
    registry = new TestRegistry();
    await registry.listen();
  });
  afterEach(async () => {
    for (const launcher of launchers.splice(0)) launcher.close();
    await registry.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it("flattens an image with a hard link across layers: whiteouts, opaque directories, setuid, links that lead out", async () => {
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
    const root = image?.layers[0] ?? "";
    expect(trees()).toEqual([root]);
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
    await stores[0]?.pull("shared:1", undefined, signal);
    const key = basename(trees()[0] ?? "");
    stores[0]?.remove(id);
    registry.requests.length = 0;
    writeFileSync(join(directory, "images", "drafts", `${key}.work`), "");
    expect(await Promise.all(stores.map((store) => store.pull("shared:1", undefined, signal)))).toEqual([id, id, id]);
    expect(downloadsOf("shared:1")).toEqual([1]);
    for (const store of stores) expect(filesOf(store, "shared:1").readText("f")).toBe("x");
    expect(readdirSync(join(directory, "images", "drafts"))).toEqual([]);
  }, 30_000);

  it("lets a node take a layer over from one whose download has stalled", async () => {
    const id = await registry.add({ name: "library/stalled:1", layers: [layerOf("f")] });
    const mirror = createServer(({ url = "" }, response) => {
      if (url.includes("/blobs/") && !url.includes(id)) mirror.emit("stalled");
      else response.writeHead(307, { location: registry.url + url }).end();
    });
    await once(mirror.listen(0, "127.0.0.1"), "listening");
    const stop = new AbortController();
    const stalled = open(`http://127.0.0.1:${(mirror.address() as AddressInfo).port}`, "a").pull("stalled:1", undefined, stop.signal);
    try {
      await once(mirror, "stalled");
      expect(await open(registry.url, "b").pull("stalled:1", undefined, signal)).toBe(id);
    } finally {
      stop.abort();
      mirror.close();
      await expect(stalled).rejects.toMatchObject({ name: "AbortError" });
    }
  }, 30_000);

  it("opens a store in which an earlier release has flattened an image", async () => {
    const id = await registry.add({ name: "library/old:1", layers: [layerOf("a"), layerOf("b")] });
    const key = id.slice("sha256:".length);
    for (const file of [`rootfs/${key}/a`, `rootfs/${key}/b`, `users/${key}/node.`].map((path) => join(directory, "images", path))) {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, "");
    }
    const entry = { id, config: {}, sizeBytes: 1, repoTags: ["docker.io/library/old:1"], repoDigests: [] };
    writeFileSync(join(directory, "images.json"), JSON.stringify([entry]));
    const [store, other] = [open(registry.url), open(registry.url, "other")];
    expect(filesOf(store, "old:1").namesIn("/").sort()).toEqual(["a", "b"]);
    for (const node of [store, other]) await node.pull("old:1", undefined, signal);
    expect(downloadsOf("old:1")).toEqual([0, 0]);
    for (const node of [store, other]) node.remove("old:1");
    expect(trees()).toEqual([]);
  });

  // Like containers, these need a temporary directory that supports whiteouts.
  describeNeeding(["root"], "with layers", () => {
    it("shares them between images and nodes, until the last image is removed and unused", async () => {
      for (const tag of ["1", "2"])
        await registry.add({ name: `library/app:${tag}`, layers: [layerOf("base", "gone"), layerOf(".wh.gone", tag)] });
      const [a, b] = [open(registry.url, "a"), open(registry.url, "b")];
      await a.pull("app:1", undefined, signal);
      for (const node of [b, a]) await node.pull("app:2", undefined, signal);
      expect([downloadsOf("app:2"), trees().length]).toEqual([[1, 1], 3]);
      b.remove("app:2");
      a.remove("app:1");
      expect([filesOf(open(registry.url, "a"), "app:2").namesIn("/"), trees().length]).toEqual([["2", "base"], 2]);
      a.isInUse = () => true;
      a.remove("app:2");
      expect(trees()).toHaveLength(2);
      a.isInUse = () => false;
      a.collect();
      expect([trees(), readdirSync(join(directory, "images/users"))]).toEqual([[], []]);
    });

    it("keeps those of a failed pull across a restart, until an image is removed", async () => {
      await registry.add({ name: "library/broken:1", layers: [layerOf("base"), layerOf("base/below-a-file")] });
      await registry.add({ name: "library/empty:1", layers: [] });
      for (const _ of ["first", "second"])
        await expect(open(registry.url).pull("broken:1", undefined, signal)).rejects.toThrow("not a directory");
      expect(downloadsOf("broken:1")).toEqual([1, 2]);
      const store = open(registry.url);
      store.remove(await store.pull("empty:1", undefined, signal));
      expect([trees(), readdirSync(join(directory, "images/users"))]).toEqual([[], []]);
    });
  });
});
