import { UsageError } from "../cli/errors.js";
import type { Subcommand } from "../cli/subcommand.js";
import { buildKustomization } from "../kustomize/build.js";
import { formatYAML } from "../print/yaml.js";

export const kustomize: Subcommand = {
  name: "kustomize",
  usage: "[DIRECTORY]",
  summary: "Print the objects of a kustomization",
  run({ args, io }) {
    if (args.length > 1) throw new UsageError("specify one path to kustomization.yaml");
    io.stdout(
      buildKustomization(io, args[0] ?? ".")
        .map(formatYAML)
        .join("---\n"),
    );
  },
};
