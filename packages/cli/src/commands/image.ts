// `lenj image`: commands for the images in the lab's registry.

import type { ImageStore } from "@lenj/images/store";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";
import type { Command } from "commander";
import { type ProgramContext, withPatience } from "./context.js";

export function addImageCommands(program: Command, context: ProgramContext): void {
  const openStore = async (): Promise<ImageStore> => {
    const { config, paths } = readOwnLab(context.state());
    // Its registry runs in a container, with a volume of its own.
    if (config.containers !== undefined)
      throw new Error(
        "`lenj image` does not work in a Compose lab: its nodes cannot read images from this host. Use a lab started with `lenj up`.",
      );
    const { ImageStore } = await import("@lenj/images/store");
    return new ImageStore(`${paths.state}/registry`);
  };
  const print = (names: readonly string[]): void => void process.stdout.write(names.map((name) => `${name}\n`).join(""));

  const image = program.command("image").description("manage the images of the lab");
  image
    .command("load <archive>")
    .description("load an image onto all nodes from a `docker save` or OCI archive, compressed or not, or from an OCI layout directory")
    .option("--name <name>", "name to give the image")
    .action(async (archive: string, options: { name?: string }) => {
      const [store, { loadArchive }] = await Promise.all([openStore(), import("@lenj/images/load")]);
      print(await withPatience(loadArchive(store, archive, options.name)));
    });
  image
    .command("pull <name>")
    .description("pull an image for all nodes, with the host's proxy settings, CA certificates and registry credentials")
    .action(async (name: string) => {
      const [store, { pullImage }] = await Promise.all([openStore(), import("@lenj/images/pull")]);
      const onProgress = (text: string): void => void process.stderr.write(`${name}: ${text}\n`);
      const pulled = await pullImage(name, { store, signal: new AbortController().signal, onProgress }).catch((error: Error) => {
        throw new Error(`Cannot pull ${name}: ${error.message}`, { cause: error });
      });
      print([pulled]);
    });
  image
    .command("list")
    .description("list the images in the lab's registry")
    .action(async () => print(Object.keys((await openStore()).names()).sort()));
  image
    .command("remove <name>")
    .description("remove an image from the lab's registry; nodes keep the copies that they already have")
    .action(async (name: string) => {
      const [store, { normalizeImageName }] = await Promise.all([openStore(), import("@lenj/images/store")]);
      const full = normalizeImageName(name);
      store.remove(full);
      print([full]);
    });
}
