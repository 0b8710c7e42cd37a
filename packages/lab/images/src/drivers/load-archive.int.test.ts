// Archives as tools write them, whole, compressed, unpacked and broken.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import { ImageStore } from "./image-store.js";
import { loadArchive } from "./load-archive.js";

const sha = (bytes: Buffer): string => createHash("sha256").update(bytes).digest("hex");
const architecture = process.arch === "x64" ? "amd64" : process.arch;

type Files = Readonly<Record<string, Buffer>>;

async function tarOf(files: Files): Promise<Buffer> {
  const archive = pack();
  for (const [name, bytes] of Object.entries(files)) archive.entry({ name }, bytes);
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

let folder: string;
let store: ImageStore;
let layer: Buffer;
let layerFile: string;
let layout: Files;
const write = (name: string, bytes: Buffer): string => {
  mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
  writeFileSync(`${folder}/${name}`, bytes);
  return `${folder}/${name}`;
};
const load = (path: string): Promise<string[]> => loadArchive(store, path);

beforeAll(async () => {
  layer = await tarOf({ "hello.txt": Buffer.from("hello\n") });
  layerFile = `blobs/sha256/${sha(layer)}`;
  const config = Buffer.from(JSON.stringify({ architecture, os: "linux", rootfs: { type: "layers", diff_ids: [`sha256:${sha(layer)}`] } }));
  const descriptor = (kind: string, bytes: Buffer): object => ({
    mediaType: `application/vnd.oci.image.${kind}`,
    digest: `sha256:${sha(bytes)}`,
    size: bytes.length,
  });
  const manifest = Buffer.from(
    JSON.stringify({ schemaVersion: 2, config: descriptor("config.v1+json", config), layers: [descriptor("layer.v1.tar", layer)] }),
  );
  // As tools write an image for several platforms: an index that names also what the archive lacks.
  const absent = { ...descriptor("manifest.v1+json", Buffer.from("absent")), platform: { os: "linux", architecture: "s390x" } };
  const inner = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      manifests: [{ ...descriptor("manifest.v1+json", manifest), platform: { os: "linux", architecture } }, absent],
    }),
  );
  const annotations = { "org.opencontainers.image.ref.name": "example.com/t:1" };
  layout = {
    "oci-layout": Buffer.from('{"imageLayoutVersion":"1.0.0"}'),
    "index.json": Buffer.from(JSON.stringify({ schemaVersion: 2, manifests: [{ ...descriptor("index.v1+json", inner), annotations }] })),
    ...Object.fromEntries([inner, manifest, config, layer].map((bytes) => [`blobs/sha256/${sha(bytes)}`, bytes])),
  };
});

beforeEach(() => {
  folder = mkdtempSync(`${tmpdir()}/lenj-archives-`);
  store = new ImageStore(`${folder}/store`);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it("loads an archive however it is compressed, and keeps nothing but the image", async () => {
  const whole = await tarOf(layout);
  expect(await load(write("plain.tar", whole))).toEqual(["example.com/t:1"]);
  // Told by the content, not by the name.
  expect(await load(write("zipped", gzipSync(whole)))).toEqual(["example.com/t:1"]);
  for (const program of ["xz", "bzip2", "zstd"]) {
    const { status, stdout } = spawnSync(program, ["-c"], { input: whole });
    if (status === 0) expect(await load(write(`by-${program}`, stdout))).toEqual(["example.com/t:1"]);
  }
  expect(readdirSync(`${folder}/store/blobs`)).toHaveLength(4);
});

it("loads a folder", async () => {
  for (const [name, bytes] of Object.entries({ ...layout, "notes.txt": Buffer.from("mine") })) write(`layout/${name}`, bytes);
  expect(await load(`${folder}/layout`)).toEqual(["example.com/t:1"]);
});

it("refuses an image without all of its blobs, whole, names the blob and keeps nothing", async () => {
  const { [layerFile]: _, ...rest } = layout;
  const digest = `sha256:${sha(layer)}`;
  await expect(load(write("missing.tar", await tarOf(rest)))).rejects.toThrow(`missing.tar: layer ${digest} is missing`);
  const damaged = Buffer.from(layer.toString("latin1").replace("hello\n", "jello\n"), "latin1");
  await expect(load(write("damaged.tar", await tarOf({ ...rest, [layerFile]: damaged })))).rejects.toThrow(
    `damaged.tar: layer ${digest} is damaged: its bytes have the digest sha256:${sha(damaged)}`,
  );
  expect(store.names()).toEqual({});
  expect(readdirSync(`${folder}/store/blobs`)).toEqual([]);
  // Also when the store has the blob from elsewhere: the archive is broken all the same.
  await load(write("whole.tar", await tarOf(layout)));
  await expect(load(`${folder}/missing.tar`)).rejects.toThrow(`layer ${digest} is missing`);
});

it("checks the layers of docker's archives, whose names say nothing, against the configuration", async () => {
  const config = readFileSync(write("config", layout[Object.keys(layout).at(-2) as string] as Buffer));
  const manifest = Buffer.from(JSON.stringify([{ Config: "c.json", RepoTags: ["t:2"], Layers: ["a/layer.tar"] }]));
  const archive = (bytes: Buffer): Promise<Buffer> => tarOf({ "c.json": config, "a/layer.tar": bytes, "manifest.json": manifest });
  expect(await load(write("docker.tar", await archive(gzipSync(layer))))).toEqual(["docker.io/library/t:2"]);
  const zstd = spawnSync("zstd", ["-c"], { input: layer }).stdout;
  expect(await load(write("zstd.tar", await archive(zstd)))).toEqual(["docker.io/library/t:2"]);
  await expect(loadArchive(store, `${folder}/docker.tar`, "My App")).rejects.toThrow('failed to parse image reference "My App"');
  await expect(load(write("other.tar", await archive(await tarOf({ other: layer }))))).rejects.toThrow("layer a/layer.tar is damaged");
});

it("prefers index.json to manifest.json, which supplies only the names that the index lacks", async () => {
  const [entry] = (JSON.parse(String(layout["index.json"])) as { manifests: [{ digest: string }] }).manifests;
  const foreign = Buffer.from(JSON.stringify({ architecture: "s390x", os: "linux", rootfs: { diff_ids: [`sha256:${sha(layer)}`] } }));
  const loadBoth = async (entries: object[], Config: string): Promise<string[]> => {
    const index = Buffer.from(JSON.stringify({ schemaVersion: 2, manifests: entries }));
    const manifest = Buffer.from(JSON.stringify([{ Config, RepoTags: ["example.com/t:2"], Layers: [layerFile] }]));
    return load(write("both.tar", await tarOf({ ...layout, "foreign.json": foreign, "index.json": index, "manifest.json": manifest })));
  };
  const attestation = { digest: `sha256:${sha(foreign)}`, annotations: { "io.containerd.manifest.subject": entry.digest } };
  const named = { ...entry, annotations: { "io.containerd.image.name": "example.com/t:1" } };
  expect(await loadBoth([named, attestation], "foreign.json")).toEqual(["example.com/t:1"]);
  const tagged = { ...entry, annotations: { "org.opencontainers.image.ref.name": "2" } };
  expect(await loadBoth([tagged], Object.keys(layout).at(-2) as string)).toEqual(["example.com/t:2"]);
  expect(Object.values(store.names()).map(({ digest }) => digest)).toEqual([entry.digest, entry.digest]);
});

it("says what it cannot read", async () => {
  await expect(load(write("a.zip", Buffer.from("PK\u0003\u0004...")))).rejects.toThrow(
    "a.zip: it is compressed with zip, which cannot be read here",
  );
  await expect(load(write("cut.tar.gz", gzipSync(await tarOf(layout)).subarray(0, 500)))).rejects.toThrow(
    "cut.tar.gz: unexpected end of file",
  );
  await expect(load(write("notes.txt", Buffer.from("hello\n")))).rejects.toThrow("notes.txt: it is not a tar archive");
  await expect(load(write("text.tar", Buffer.alloc(2048, "x")))).rejects.toThrow("text.tar: it is not a tar archive");
  await expect(load(write("cut.tar", (await tarOf(layout)).subarray(0, 1200)))).rejects.toThrow("cut.tar: the archive is cut short");
  await expect(load(`${folder}/store`)).rejects.toThrow("it holds neither manifest.json (docker save) nor index.json (OCI layout)");
  await expect(load(`${folder}/none.tar`)).rejects.toThrow("none.tar: no such file or directory");
});

it("loads one archive several times at once, beside a broken one with the same layer", async () => {
  const { "index.json": _, ...blobs } = layout;
  const [whole, broken] = [write("whole.tar", await tarOf(layout)), write("broken.tar", await tarOf(blobs))];
  const paths = [broken, whole, broken, whole, whole, broken, whole];
  const outcomes = await Promise.allSettled(paths.map(load));
  expect(outcomes.map(({ status }) => status)).toEqual(paths.map((path) => (path === whole ? "fulfilled" : "rejected")));
  expect(store.manifestsOf(store.names()["example.com/t:1"]?.digest ?? "")).toHaveLength(2);
  expect(readdirSync(`${store.folder}/blobs`)).toHaveLength(4);
});
