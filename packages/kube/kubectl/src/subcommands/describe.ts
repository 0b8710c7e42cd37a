import { isNotFound } from "@lenj/client";
import { fetchReference, type Reference, resolveReferences, type Target } from "../api/targets.js";
import type { Invocation } from "../cli/invocation.js";
import { allNamespacesFlag, fileFlags, type Subcommand, selectorFlag } from "../cli/subcommand.js";
import { describeObject } from "../describe/describers.js";

export const describe: Subcommand = {
  name: "describe",
  usage: "TYPE [NAME_PREFIX...] | TYPE/NAME...",
  summary: "Show the details and events of objects",
  flags: { ...selectorFlag, ...allNamespacesFlag, ...fileFlags, "--show-events": "include events (default true)" },
  async run(call) {
    let count = 0;
    await call.each(await resolveReferences(call, call.args, true), async (reference) => {
      const { targets, isPrefix } = await findTargets(call, reference);
      for (const target of targets) {
        const text = await describeObject(call, target);
        call.io.stdout(isPrefix ? `${text}\n` : count > 0 ? `\n\n${text}` : text);
        count++;
      }
    });
    if (count === 0 && call.errors.length === 0) call.reportNothingFound();
  },
};

async function findTargets(call: Invocation, reference: Reference): Promise<{ targets: Target[]; isPrefix: boolean }> {
  try {
    return { targets: await fetchReference(call, reference), isPrefix: false };
  } catch (error) {
    if (!isNotFound(error) || call.args.length !== 2) throw error;
    const targets = (await fetchReference(call, { ...reference, name: undefined })).filter(({ name }) =>
      name.startsWith(reference.name ?? ""),
    );
    if (targets.length === 0) throw error;
    return { targets, isPrefix: true };
  }
}
