// `lenj kind load`: images from Docker, Podman or an archive.
import { execFile } from "node:child_process";
import { createReadStream, createWriteStream, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { findProgram } from "@lenj/base/programs";
import { loadArchive } from "@lenj/images/load";
import { ImageStore, type NamedImage, normalizeImageName } from "@lenj/images/store";
import { type Log, nodeNamesOf, openCluster } from "../kind/drivers/clusters.js";

export interface LoadOptions {
  readonly name: string;
  readonly nodes?: readonly string[] | undefined;
}

const run = promisify(execFile);
const lastLineOf = ({ stderr, message }: Error & { stderr?: string }): string => (stderr?.trim() || message).split("\n").at(-1) ?? "";

async function openStore({ name, nodes = [] }: LoadOptions, log: Log): Promise<ImageStore> {
  const lab = await openCluster(name, `no nodes found for cluster "${name}"`, log);
  const all = nodeNamesOf(lab);
  const unknown = nodes.find((node) => !all.includes(node));
  if (unknown !== undefined) throw new Error(`unknown node: "${unknown}"`);
  return new ImageStore(`${lab.paths.state}/registry`, nodes);
}

const describeLoad = (image: string, { nodes }: ImageStore): string => `Image: "${image}" loaded for ${nodes.join(", ") || "all nodes"}.`;

export async function loadArchives(archives: readonly string[], options: LoadOptions, log: Log): Promise<void> {
  for (const archive of archives)
    if (statSync(archive, { throwIfNoEntry: false }) === undefined) throw new Error(`stat ${archive}: no such file or directory`);
  const store = await openStore(options, log);
  await withScratch(async (directory) => {
    for (const archive of archives) {
      const stats = statSync(archive);
      // A pipe can be read only once.
      const path = stats.isFile() || stats.isDirectory() ? archive : `${directory}/piped.tar`;
      if (path !== archive) await pipeline(archive === "/dev/stdin" ? process.stdin : createReadStream(archive), createWriteStream(path));
      const before = store.names();
      for (const name of await loadArchive(store, path)) {
        await followPodmanName(store, name, before);
        log(describeLoad(name, store));
      }
    }
  });
}

/** `load docker-image` gives an image of Podman a second name, without localhost/. It must not stay with the former image. */
async function followPodmanName(store: ImageStore, name: string, before: Readonly<Record<string, NamedImage>>): Promise<void> {
  if (!name.startsWith("localhost/") || before[name] === undefined) return;
  const short = normalizeImageName(name.slice("localhost/".length));
  if (before[short]?.digest === before[name].digest) await store.updateNames((names) => ({ [short]: names[name] }));
}

async function withScratch(use: (directory: string) => Promise<void>): Promise<void> {
  const directory = mkdtempSync(`${tmpdir()}/lenj-images-`);
  await use(directory).finally(() => rmSync(directory, { recursive: true, force: true }));
}

export async function loadImages(given: readonly string[], options: LoadOptions, log: Log): Promise<void> {
  const id = given.find((image) => /^(sha256:[0-9a-f]+|[0-9a-f]{12}|[0-9a-f]{64})$/.test(image));
  if (id !== undefined) throw new Error(`${id} is an image ID, and pods refer to images by name. Tag the image, and load that name.`);
  // Without a tag, Docker would save all tags.
  const images = [...new Set(given.map((image) => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)))];
  const engines = await Promise.all(images.map(findEngine));
  const store = await openStore(options, log);
  await withScratch(async (directory) => {
    for (const [position, image] of images.entries()) {
      const [engine = "", archive] = [engines[position], `${directory}/${position}.tar`];
      await run(engine, ["save", "--output", archive, "--", image]).catch((cause: Error) => {
        throw new Error(`${engine} cannot save ${image}: ${lastLineOf(cause)}`, { cause });
      });
      // Podman calls an image localhost/NAME, and pods may use either name.
      await loadArchive(store, archive, image).catch((cause: Error) => {
        if (!image.includes("@")) throw cause;
        throw new Error(`${cause.message}. \`${engine} save\` may change an image's digest, so load the image by a tag.`, { cause });
      });
      if (engine === "podman" && !image.includes("@")) await loadArchive(store, archive);
      rmSync(archive);
      log(describeLoad(image, store));
    }
  });
}

/** The first that has the image. */
async function findEngine(image: string): Promise<string> {
  const chosen = process.env["KIND_EXPERIMENTAL_PROVIDER"] ?? "";
  const engines = ["docker", "podman"].sort((a, b) => Number(b === chosen) - Number(a === chosen)).filter((name) => findProgram(name));
  if (engines.length === 0) throw new Error("neither docker nor podman is on the PATH. `kind load image-archive` needs neither.");
  const reasons: string[] = [];
  for (const engine of engines) {
    const failure = await run(engine, ["image", "inspect", "--format", "{{.Id}}", "--", image]).then(() => undefined, lastLineOf);
    if (failure === undefined) return engine;
    reasons.push(`\n  ${engine}: ${failure}`);
  }
  throw new Error(`image: "${image}" not present locally${reasons.join("")}`);
}
