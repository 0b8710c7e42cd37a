// `lenj image`: the images in the lab's registry.
import { ImageStore, normalizeImageName } from "@lenj/images/store";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";
import { withPatience } from "../commands/context.js";

const print = (names: readonly string[]): void => void process.stdout.write(names.map((name) => `${name}\n`).join(""));

function openStore(state: string): ImageStore {
  const { config, paths } = readOwnLab(state);
  // The registry of a Compose lab runs in a container, with a volume of its own.
  if (config.containers !== undefined)
    throw new Error(
      "`lenj image` does not work in a Compose lab: its nodes cannot read images from this host. Use a lab started with `lenj up`.",
    );
  return new ImageStore(`${paths.state}/registry`);
}

export async function load(state: string, archive: string, name: string | undefined): Promise<void> {
  const { loadArchive } = await import("@lenj/images/load");
  print(await withPatience(loadArchive(openStore(state), archive, name)));
}

export async function pull(state: string, name: string): Promise<void> {
  const { pullImage } = await import("@lenj/images/pull");
  const onProgress = (text: string): void => void process.stderr.write(`${name}: ${text}\n`);
  const pulled = await pullImage(name, { store: openStore(state), signal: new AbortController().signal, onProgress }).catch(
    (error: Error) => {
      throw new Error(`Cannot pull ${name}: ${error.message}`, { cause: error });
    },
  );
  print([pulled]);
}

export const list = (state: string): void => print(Object.keys(openStore(state).names()).sort());

export function remove(state: string, name: string): void {
  const full = normalizeImageName(name);
  openStore(state).remove(full);
  print([full]);
}
