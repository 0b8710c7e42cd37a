// Lenj's own small images, made from what is on the host: nothing has to be pulled for a first pod.
import { spawnSync } from "node:child_process";
import { createHash, type Hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { encodePause } from "@lenj/syscalls";
import { architecture as hostArchitecture } from "@lenj/syscalls/spawn";
import { type Pack, pack } from "tar-stream";
import { type Descriptor, type ImageStore, type Manifest, mediaTypes } from "./image-store.js";
import { type ProgramFiles, readStoreProgram } from "./store-program.js";

export const pauseImage = "lenj.local/pause:1";
export const webImage = "lenj.local/web";
export const webVersions = ["1", "2"] as const;
export const storeImage = "lenj.local/store:1";
/** An image changes with what it is made of: another program, another list of files. */
const recipeLabel = "dev.lenj.recipe";
/** The names under which upstream's kubelets and runtimes look for their sandbox image. */
const pauseAliases = [pauseImage, "registry.k8s.io/pause:3.6", "registry.k8s.io/pause:3.9", "registry.k8s.io/pause:3.10"];

const architecture = process.arch === "x64" ? "amd64" : process.arch;
const epoch = new Date(0);
const searchPath = "PATH=/usr/local/bin:/usr/bin:/bin";

/** Programs of the host that the web image takes along where they exist: enough to look around inside a pod. */
const programs = [
  "sh",
  "cat",
  "ls",
  "sleep",
  "env",
  "echo",
  "id",
  "mkdir",
  "rm",
  "touch",
  "head",
  "tail",
  "wc",
  "date",
  "hostname",
  "grep",
  "kill",
  "ps",
  "stty",
  "dd",
  "true",
  "false",
  // `kubectl cp` runs tar in both directions, and test to learn whether its destination is a directory.
  "tar",
  "test",
  "tr",
  "tty",
  "which",
  "cp",
  "mv",
  "ln",
  "chmod",
  "cut",
  "sed",
  "sort",
  "find",
  "seq",
  "stat",
  "df",
  "base64",
  "printenv",
  "printf",
  "tee",
  "timeout",
  "uniq",
  "xargs",
];

/** Builds whatever image the store lacks. Returns the names that it made. */
export async function ensureBuiltInImages(store: ImageStore): Promise<string[]> {
  // The images are the host's node binary and what is listed here: another node or list means other images.
  const recipe = createHash("sha256")
    .update([process.execPath, ...programs].join())
    .update(readApplication("web/server.mjs"))
    .update(readApplication("web/wget.mjs"))
    .update(readApplication("web/nslookup.mjs"));
  let made: Promise<Descriptor[]> | undefined;
  const webLayers = (): Promise<Descriptor[]> => (made ??= Promise.all([layerOf(store, addBase), layerOf(store, addApplication)]));
  return [
    ...(await ensurePause(store)),
    ...(await ensureWeb(store, webLayers, recipe.copy())),
    ...(await ensureStore(store, webLayers, recipe)),
  ];
}

async function ensurePause(store: ImageStore): Promise<string[]> {
  const names = store.names();
  if (pauseAliases.every((name) => names[name] !== undefined)) return [];
  const pause = Buffer.from(encodePause(hostArchitecture()));
  const image = await buildImage(store, [await layerOf(store, (tar) => addFile(tar, "pause", pause, 0o755))], {
    Entrypoint: ["/pause"],
  });
  for (const name of pauseAliases) store.setName(name, image);
  return [pauseImage];
}

async function ensureWeb(store: ImageStore, webLayers: () => Promise<Descriptor[]>, recipe: Hash): Promise<string[]> {
  const mark = `${webImage}:node-${process.version}-${recipe.digest("hex").slice(0, 8)}`;
  if (store.names()[mark] !== undefined) return [];
  const layers = await webLayers();
  const made: string[] = [];
  for (const version of webVersions) {
    const image = await buildImage(store, layers, {
      Env: [searchPath, `VERSION=${version}`, "PORT=8080"],
      Cmd: ["node", "/app/server.mjs"],
      WorkingDir: "/app",
      ExposedPorts: { "8080/tcp": {} },
    });
    store.setName(`${webImage}:${version}`, image);
    if (version === webVersions.at(-1)) store.setName(`${webImage}:latest`, image);
    store.setName(mark, image);
    made.push(`${webImage}:${version}`);
  }
  return made;
}

/** The database of examples/database.yaml: the store of this Lenj on top of the web image. */
async function ensureStore(store: ImageStore, webLayers: () => Promise<Descriptor[]>, recipe: Hash): Promise<string[]> {
  const program = readStoreProgram();
  for (const content of [readApplication("store/etcdctl.mjs"), ...program.files.values()]) recipe.update(content);
  const wanted = `node-${process.version}-${recipe.digest("hex")}`;
  if (recipeOf(store, store.names()[storeImage]) === wanted) return [];
  const image = await buildImage(store, [...(await webLayers()), await layerOf(store, (tar) => addStore(tar, program))], {
    Env: [searchPath],
    Entrypoint: ["lenj-store"],
    ExposedPorts: { "2379/tcp": {}, "2380/tcp": {} },
    Labels: { [recipeLabel]: wanted },
  });
  store.setName(storeImage, image);
  return [storeImage];
}

/** What an image was made of; undefined: there is none, or somebody else made it. */
function recipeOf(store: ImageStore, image: Descriptor | undefined): string | undefined {
  if (image === undefined) return undefined;
  const { config } = JSON.parse(store.readBlob(image.digest).toString("utf8")) as Manifest;
  if (config === undefined) return undefined;
  const found = JSON.parse(store.readBlob(config.digest).toString("utf8")) as { config?: { Labels?: Record<string, string> } };
  return found.config?.Labels?.[recipeLabel];
}

function addBase(tar: Pack): void {
  const found = programs.flatMap((name) => findProgram(name) ?? []);
  // By the resolver, and by prebuilt native modules.
  const loadedLater = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2", "libpthread.so.0", "libdl.so.2", "librt.so.1"].flatMap(
    (name) => findLibrary(name) ?? [],
  );
  // Where two files want one path, Node.js's own library wins.
  const all = [...found, ...loadedLater, ...librariesOf([...found, process.execPath]), ...externalBuiltins(), process.execPath];
  const files = new Map(all.map((file) => [imagePath(file), file]));
  for (const directory of [
    "tmp",
    "etc",
    "app",
    "usr",
    "usr/bin",
    "usr/local",
    "usr/local/bin",
    "proc",
    "sys",
    "dev",
    "run",
    "var",
    "var/run",
  ]) {
    tar.entry({ name: `${directory}/`, type: "directory", mode: directory === "tmp" ? 0o1777 : 0o755, mtime: epoch });
  }
  for (const link of ["bin", "lib", "lib64", "sbin"])
    tar.entry({ name: link, type: "symlink", linkname: link === "sbin" ? "usr/bin" : `usr/${link}`, mtime: epoch });
  for (const [path, file] of files) addFile(tar, path, readFileSync(file), 0o755);
  addFile(tar, "etc/passwd", Buffer.from("root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n"), 0o644);
  addFile(tar, "etc/group", Buffer.from("root:x:0:\nnogroup:x:65534:\n"), 0o644);
  addFile(tar, "etc/nsswitch.conf", Buffer.from("passwd: files\ngroup: files\nhosts: files dns\n"), 0o644);
}

/** Binaries all go to /usr/bin. Libraries go where the loader will look for them. */
function imagePath(file: string): string {
  if (file === process.execPath) return "usr/bin/node";
  // ldd prints a run path like conda's $ORIGIN/../lib without normalizing it.
  const origin = `${dirname(process.execPath)}/`;
  if (file.startsWith(origin)) return join("usr/bin", file.slice(origin.length));
  if (/^\/(usr\/)?s?bin\//.test(file)) return `usr/bin/${basename(file)}`;
  return join(/^\/lib(64)?\//.test(file) ? "usr" : ".", file);
}

/** Distributions build Node.js to load some of its built-in modules from files, which load WebAssembly from beside them. */
function externalBuiltins(): string[] {
  const defines = (process.config.target_defaults?.defines ?? []) as readonly string[];
  const directories = defines.flatMap((define) => /^NODE_SHARED_BUILTIN_\w+_PATH=(.+)\/[^/]+$/.exec(define)?.[1] ?? []);
  return directories
    .filter((directory) => existsSync(directory))
    .flatMap((directory) => readdirSync(directory, { recursive: true, encoding: "utf8" }).map((name) => join(directory, name)))
    .filter((file) => /\.([cm]?js|wasm)$/.test(file) && existsSync(file));
}

const readApplication = (name: string): Buffer => readFileSync(fileURLToPath(new URL(`../../assets/${name}`, import.meta.url)));

function addApplication(tar: Pack): void {
  addFile(tar, "app/server.mjs", readApplication("web/server.mjs"), 0o644);
  // Node tells ES modules by their ending, which a command does not carry.
  for (const name of ["wget", "nslookup"]) {
    addFile(tar, `app/${name}.mjs`, readApplication(`web/${name}.mjs`), 0o755);
    tar.entry({ name: `usr/local/bin/${name}`, type: "symlink", linkname: `/app/${name}.mjs`, mtime: epoch });
  }
}

function addStore(tar: Pack, { main, files }: ProgramFiles): void {
  for (const [path, content] of files) addFile(tar, `opt/lenj/${path}`, content, 0o644);
  addFile(tar, "usr/local/bin/lenj-store", Buffer.from(`#!/bin/sh\nexec node /opt/lenj/${main} "$@"\n`), 0o755);
  addFile(tar, "usr/local/lib/etcdctl.mjs", readApplication("store/etcdctl.mjs"), 0o755);
  tar.entry({ name: "usr/local/bin/etcdctl", type: "symlink", linkname: "/usr/local/lib/etcdctl.mjs", mtime: epoch });
}

function findProgram(name: string): string | undefined {
  return ["/usr/bin", "/bin", "/usr/sbin", "/sbin"].map((directory) => `${directory}/${name}`).find((path) => existsSync(path));
}

function findLibrary(name: string): string | undefined {
  return [
    "/lib/x86_64-linux-gnu",
    "/usr/lib/x86_64-linux-gnu",
    "/lib/aarch64-linux-gnu",
    "/usr/lib/aarch64-linux-gnu",
    "/lib64",
    "/usr/lib64",
    "/usr/lib",
  ]
    .map((directory) => `${directory}/${name}`)
    .find((path) => existsSync(path));
}

/** Static programs and scripts have none. One shell for all: a process is started far sooner from there than from here. */
function librariesOf(files: readonly string[]): string[] {
  const { stdout } = spawnSync("sh", ["-c", 'for file; do ldd "$file"; done', "sh", ...files], { encoding: "utf8" });
  return [...(stdout ?? "").matchAll(/^\s*(?:(\/.+?) => )?(?:\S+ => )?(\/.+) \(0x/gm)].map(
    ([, interpreter, path = ""]) => interpreter ?? path,
  );
}

async function layerOf(store: ImageStore, fill: (tar: Pack) => void): Promise<Descriptor> {
  const tar = pack();
  const stored = store.putStream(tar as unknown as Readable, mediaTypes.layerTar);
  fill(tar);
  tar.finalize();
  return stored;
}

function addFile(tar: Pack, name: string, bytes: Buffer, mode: number): void {
  tar.entry({ name, mode, mtime: epoch, size: bytes.length }, bytes);
}

async function buildImage(store: ImageStore, layers: readonly Descriptor[], config: Record<string, unknown>): Promise<Descriptor> {
  // Layers are stored uncompressed, so a layer's digest is also its diff id.
  const image = {
    architecture,
    os: "linux",
    created: epoch.toISOString(),
    config,
    rootfs: { type: "layers", diff_ids: layers.map((layer) => layer.digest) },
  };
  const configDescriptor = store.putJSON(image, mediaTypes.config);
  return store.putJSON({ schemaVersion: 2, mediaType: mediaTypes.manifest, config: configDescriptor, layers }, mediaTypes.manifest);
}
