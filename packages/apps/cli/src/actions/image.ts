// `lenj image`: the images in the lab's registry.
import { SystemClock } from "@lenj/base";
import { PushedImages } from "@lenj/images/pushed";
import { ImageStore, normalizeImageName } from "@lenj/images/store";
import { readOwnLab } from "@lenj/lab/drivers";
import { withPatience } from "../commands/context.js";

const print = (names: readonly string[]): void => void process.stdout.write(names.map((name) => `${name}\n`).join(""));

function openStore(state: string): ImageStore {
  const { config, paths } = readOwnLab(state);
  if (config.backend === "process") throw new Error("The process backend does not support images: its fake nodes accept any image name.");
  return new ImageStore(`${paths.state}/registry`);
}

export async function load(state: string, archive: string, name: string | undefined): Promise<void> {
  const { loadArchive } = await import("@lenj/images/load");
  print(await withPatience(loadArchive(openStore(state), archive, name)));
}

export async function pull(state: string, name: string): Promise<void> {
  const { openUserCache, pullImage } = await import("@lenj/images/pull");
  const onProgress = (text: string): void => void process.stderr.write(`${name}: ${text}\n`);
  const pulled = await pullImage(name, {
    store: openStore(state),
    cache: openUserCache(),
    signal: new AbortController().signal,
    onProgress,
  }).catch((error: Error) => {
    throw new Error(`Cannot pull ${name}: ${error.message}`, { cause: error });
  });
  print([pulled]);
}

const registryOf = (state: string): string => `localhost:${readOwnLab(state).config.ports.registry}`;

export function list(state: string): void {
  const store = openStore(state);
  const pushed = new PushedImages(store.folder);
  const tagged = pushed.repositories().flatMap((name) => pushed.tags(name).map((tag) => `${registryOf(state)}/${name}:${tag}`));
  print([...new Set([...Object.keys(store.names()), ...tagged])].sort());
}

export async function remove(state: string, name: string): Promise<void> {
  const [store, full] = [openStore(state), normalizeImageName(name)];
  const pushed = new PushedImages(store.folder);
  const [, host = "", repository = "", reference = ""] = /^([^/]+)\/([^:@]+)[:@](.+)$/.exec(full) ?? [];
  const isLocal = host === registryOf(state) || pushed.wasPushedTo(host, repository);
  const isPushed = isLocal && pushed.findManifest(repository, reference) !== undefined;
  if (isPushed) pushed.remove(repository, reference);
  if (!isPushed || store.names()[full] !== undefined) await store.remove(full);
  print([full]);
}

export async function prune(state: string): Promise<void> {
  const [store, registry, nowMs] = [openStore(state), registryOf(state), new SystemClock().wallMs()];
  print([...(await store.prune(nowMs)), ...new PushedImages(store.folder).prune(nowMs).map((name) => `${registry}/${name}`)]);
}

export async function pruneCache(): Promise<void> {
  const { clearUserCache, userCacheDirectory } = await import("@lenj/images/pull");
  clearUserCache();
  print([`Deleted ${userCacheDirectory()}`]);
}
