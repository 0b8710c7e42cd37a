import type { KubeObject } from "@lenj/client";
import { createGenerated } from "../api/write.js";
import { failedTo, UsageError } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { type Subcommand, saveConfigFlag, writeFlags } from "../cli/subcommand.js";

interface Generator<T> extends Omit<Subcommand, "run"> {
  /** The prefix of API errors, where kubectl has one. */
  readonly failure?: string | undefined;
  generate(name: string, call: Invocation): T | Promise<T>;
}

/** A `kubectl create TYPE NAME` command. */
export function generator<T extends KubeObject>(definition: Generator<T>): Subcommand {
  return {
    usage: "NAME",
    ...definition,
    flags: { ...definition.flags, ...writeFlags, ...saveConfigFlag },
    async run(call) {
      const [name] = call.args;
      if (name === undefined || call.args.length > 1) throw new UsageError(`exactly one NAME is required, got ${call.args.length}`);
      const creation = createGenerated(call, await definition.generate(name, call));
      call.report(await (definition.failure === undefined ? creation : creation.catch(failedTo(definition.failure))), "created");
    },
  };
}

export function intOrString(text: string | undefined): number | string | undefined {
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : text;
}
