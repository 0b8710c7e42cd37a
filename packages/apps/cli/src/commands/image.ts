import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addImage(program: Command, context: ProgramContext): void {
  const actions = () => import("../actions/image.js");
  const image = program.command("image").description("manage the images in the lab's registry");
  image
    .command("load")
    .description("load an image for all nodes from an archive")
    .argument("<archive>", "`docker save` or OCI archive, compressed or not, or an OCI layout directory")
    .option("--name <name>", "name to give the image (default: its name in the archive)")
    .action((archive: string, { name }: { name?: string }) =>
      context.exclusively(async (state) => (await actions()).load(state, archive, name)),
    );
  image
    .command("pull <name>")
    .description("pull an image for all nodes, with the host's proxy settings, CA certificates and registry credentials")
    .action((name: string) => context.exclusively(async (state) => (await actions()).pull(state, name)));
  image
    .command("list")
    .description("list the images in the lab's registry")
    .action(async () => (await actions()).list(context.state()));
  image
    .command("remove <name>")
    .description("remove an image from the lab's registry; nodes keep the copies that they already have")
    .action((name: string) => context.exclusively(async (state) => (await actions()).remove(state, name)));
  image
    .command("prune")
    .description("remove pushed images without a tag, images that were pulled for pods, and unused layers")
    .option("--cache", "instead, delete the cache of pulled images that all of your labs share")
    .action(async ({ cache }: { cache?: true }) => (cache ? (await actions()).pruneCache() : context.exclusively((await actions()).prune)));
}
