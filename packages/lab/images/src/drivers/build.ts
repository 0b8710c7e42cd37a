// Lenj's own small images, made from what is on the host: nothing has to be pulled for a first pod.

import { spawnSync } from "node:child_process";
import { createHash, type Hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { lenjPath, lenjVersion } from "@lenj/base/installation";
import { encodePause } from "@lenj/syscalls";
import { architecture as hostArchitecture } from "@lenj/syscalls/spawn";
import { provideLayer } from "./cached-layer.js";
import { type Descriptor, type ImageStore, type Manifest, mediaTypes } from "./image-store.js";
import { LayerArchive } from "./layer-archive.js";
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

/** Builds whatever image the store lacks. Returns the names that it made. `trees`: see cached-layer.ts. */
export async function ensureBuiltInImages(store: ImageStore, cache?: ImageStore, trees?: string): Promise<string[]> {
  // The images are the host's node binary and what is listed here: another node or list means other images.
  const recipe = createHash("sha256")
    .update([process.execPath, ...programs].join())
    .update(readApplication("web/server.mjs"))
    .update(readApplication("web/wget.mjs"))
    .update(readApplication("web/nslookup.mjs"));
  // A lab that has names and lacks these images may have lost them to damage, which a link to the cache would share.
  const source = { store, trees, cache: Object.keys(store.names()).length === 0 ? cache : undefined };
  const makeLayers = async (): Promise<Descriptor[]> => [
    await provideLayer({ ...source, recipe: describeBase(), make: () => layerOf(store, addBase) }),
    layerOf(store, addApplication),
  ];
  let made: Promise<Descriptor[]> | undefined;
  const webLayers = (): Promise<Descriptor[]> => (made ??= makeLayers());
  return [await ensurePause(store), await ensureWeb(store, webLayers, recipe.copy()), await ensureStore(store, webLayers, recipe)].flat();
}

async function ensurePause(store: ImageStore): Promise<string[]> {
  const names = store.names();
  if (pauseAliases.every((name) => names[name] !== undefined)) return [];
  const pause = Buffer.from(encodePause(hostArchitecture()));
  const image = buildImage(store, [layerOf(store, (tar) => tar.addFile("pause", pause, 0o755))], {
    Entrypoint: ["/pause"],
  });
  await store.updateNames(() => Object.fromEntries(pauseAliases.map((name) => [name, image])));
  return [pauseImage];
}

async function ensureWeb(store: ImageStore, webLayers: () => Promise<Descriptor[]>, recipe: Hash): Promise<string[]> {
  const mark = `${webImage}:node-${process.version}-${recipe.digest("hex").slice(0, 8)}`;
  const present = store.names();
  if ([mark, ...webVersions.map((version) => `${webImage}:${version}`)].every((name) => name in present)) return [];
  const layers = await webLayers();
  const made: string[] = [];
  const names: Record<string, Descriptor> = {};
  for (const version of webVersions) {
    const image = buildImage(store, layers, {
      Env: [searchPath, `VERSION=${version}`, "PORT=8080"],
      Cmd: ["node", "/app/server.mjs"],
      WorkingDir: "/app",
      ExposedPorts: { "8080/tcp": {} },
    });
    for (const name of [`${webImage}:${version}`, `${webImage}:latest`, mark]) names[name] = image;
    made.push(`${webImage}:${version}`);
  }
  await store.updateNames(() => names);
  return made;
}

/** The database of examples/database.yaml: the store of this Lenj on top of the web image. */
async function ensureStore(store: ImageStore, webLayers: () => Promise<Descriptor[]>, recipe: Hash): Promise<string[]> {
  const program = readStoreProgram();
  for (const content of [readApplication("store/etcdctl.mjs"), ...program.files.values()]) recipe.update(content);
  const wanted = `node-${process.version}-${recipe.digest("hex")}`;
  if (recipeOf(store, store.names()[storeImage]) === wanted) return [];
  const image = buildImage(store, [...(await webLayers()), layerOf(store, (tar) => addStore(tar, program))], {
    Env: [searchPath],
    Entrypoint: ["lenj-store"],
    ExposedPorts: { "2379/tcp": {}, "2380/tcp": {} },
    Labels: { [recipeLabel]: wanted },
  });
  await store.setName(storeImage, image);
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

/** Changes with what `addBase` reads. An upgrade of a library rewrites ld.so.cache. */
function describeBase(): string {
  const files = [process.execPath, "/etc/ld.so.cache", ...programs.flatMap((name) => findProgram(name) ?? [])];
  return [lenjVersion(), ...files.map((file) => `${file} ${statSync(file, { throwIfNoEntry: false })?.ctimeMs}`)].join("\n");
}

function addBase(tar: LayerArchive): void {
  const found = programs.flatMap((name) => findProgram(name) ?? []);
  // By the resolver, and by prebuilt native modules.
  const loadedLater = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2", "libpthread.so.0", "libdl.so.2", "librt.so.1"].flatMap(
    (name) => findLibrary(name) ?? [],
  );
  // Where two files want one path, Node.js's own library wins.
  const all = [...found, ...loadedLater, ...librariesOf(found), ...externalBuiltins(), process.execPath];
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
    tar.addDirectory(directory, directory === "tmp" ? 0o1777 : 0o755);
  }
  for (const link of ["bin", "lib", "lib64", "sbin"]) tar.addSymlink(link, link === "sbin" ? "usr/bin" : `usr/${link}`);
  for (const [path, file] of files) tar.addHostFile(path, file, 0o755);
  for (const [link, path] of libraryLinks([...files.keys()])) tar.addSymlink(link, `/${path}`);
  tar.addFile("etc/passwd", Buffer.from("root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n"), 0o644);
  tar.addFile("etc/group", Buffer.from("root:x:0:\nnogroup:x:65534:\n"), 0o644);
  tar.addFile("etc/nsswitch.conf", Buffer.from("passwd: files\ngroup: files\nhosts: files dns\n"), 0o644);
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

/** The host may find a library only through its ld.so.conf, which the image lacks. A loader always looks beside the C library. */
function libraryLinks(paths: readonly string[]): Map<string, string> {
  const libc = paths.find((path) => basename(path).startsWith("libc.so"));
  if (libc === undefined) return new Map();
  const libraries = paths.filter((path) => /^lib.*\.so/.test(basename(path)));
  return new Map(libraries.map((path) => [join(dirname(libc), basename(path)), path] as const).filter(([link]) => !paths.includes(link)));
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

const readApplication = (name: string): Buffer => readFileSync(lenjPath(`packages/lab/images/assets/${name}`));

function addApplication(tar: LayerArchive): void {
  tar.addFile("app/server.mjs", readApplication("web/server.mjs"), 0o644);
  // Node tells ES modules by their ending, which a command does not carry. Users often mount their own code at /app.
  for (const name of ["wget", "nslookup"]) {
    tar.addFile(`usr/local/bin/${name}.mjs`, readApplication(`web/${name}.mjs`), 0o755);
    tar.addSymlink(`usr/local/bin/${name}`, `/usr/local/bin/${name}.mjs`);
  }
}

function addStore(tar: LayerArchive, { main, files }: ProgramFiles): void {
  for (const [path, content] of files) tar.addFile(`opt/lenj/${path}`, content, 0o644);
  tar.addFile("usr/local/bin/lenj-store", Buffer.from(`#!/bin/sh\nexec node --max-semi-space-size=4 /opt/lenj/${main} "$@"\n`), 0o755);
  tar.addFile("usr/local/lib/etcdctl.mjs", readApplication("store/etcdctl.mjs"), 0o755);
  tar.addSymlink("usr/local/bin/etcdctl", "/usr/local/lib/etcdctl.mjs");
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

/** ldd is a script that starts several processes for each file, so it runs only to find the host's dynamic loader, and where that fails. */
function librariesOf(binaries: readonly string[]): string[] {
  const loader = listLibraries("ldd /bin/sh", []).find((path) => basename(path).startsWith("ld-")) ?? "false";
  // Node.js may have a loader of its own. Older loaders crash on static binaries.
  const script = 'ulimit -c 0; loader=$1 node=$2; shift 2; for file; do "$loader" --list "$file" || ldd "$file"; done; ldd "$node"';
  return listLibraries(script, [loader, process.execPath, ...binaries]);
}

/** The paths in the output of a shell script that prints what ldd prints. */
function listLibraries(script: string, args: readonly string[]): string[] {
  const { stdout } = spawnSync("sh", ["-c", script, "sh", ...args], { encoding: "utf8" });
  return [...(stdout ?? "").matchAll(/^\s*(?:(\/.+?) => )?(?:\S+ => )?(\/.+) \(0x/gm)].map(
    ([, interpreter, path = ""]) => interpreter ?? path,
  );
}

function layerOf(store: ImageStore, fill: (tar: LayerArchive) => void): Descriptor {
  return store.putChunks((write) => {
    const tar = new LayerArchive(write);
    fill(tar);
    tar.close();
  }, mediaTypes.layerTar);
}

function buildImage(store: ImageStore, layers: readonly Descriptor[], config: Record<string, unknown>): Descriptor {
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
