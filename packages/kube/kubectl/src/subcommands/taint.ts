import { cut } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { fetchTargets } from "../api/targets.js";
import { modify } from "../api/write.js";
import { UsageError } from "../cli/errors.js";
import { type Subcommand, selectorFlag, writeFlags } from "../cli/subcommand.js";

export const taint: Subcommand = {
  name: "taint",
  usage: "TYPE NAME KEY[=VALUE]:EFFECT... KEY[:EFFECT]-...",
  summary: "Add or remove taints of nodes",
  flags: { "--overwrite": "replace a taint with the same key and effect", "--all": "select all nodes", ...selectorFlag, ...writeFlags },
  async run(call) {
    const words = call.args.filter((arg) => /[=:]|-$/.test(arg));
    if (words.length === 0) throw new Error("at least one taint update is required");
    const added = words.filter((word) => !word.endsWith("-")).map(parseTaint);
    const removed = words.filter((word) => word.endsWith("-")).map(parseTaint);
    const isOverwrite = call.flags.is("overwrite");
    await call.each(
      await fetchTargets<corev1.Node>(
        call,
        call.args.filter((arg) => !words.includes(arg)),
      ),
      async (target) => {
        if (target.type.kind !== "Node") throw new Error(`invalid resource type ${target.type.kind}, only node types are supported`);
        const current = target.object.spec?.taints ?? [];
        const isPresent = (pattern: corev1.Taint): boolean => current.some((one) => matches(one, pattern));
        const conflicts = added.filter(isPresent).map(({ key }) => key);
        if (conflicts.length > 0 && !isOverwrite)
          throw new Error(`node ${target.name} already has ${conflicts.join(",")} taint(s) with same effect(s) and --overwrite is false`);
        const missing = removed.find((pattern) => !isPresent(pattern));
        if (missing !== undefined) throw new Error(`taint "${missing.key}${missing.effect ? `:${missing.effect}` : ""}" not found`);
        const taints = [...added, ...current.filter((one) => ![...added, ...removed].some((pattern) => matches(one, pattern)))];
        const changed = await modify(call, target, (node) => {
          node.spec = { ...node.spec, taints: taints.length === 0 ? undefined : taints };
        });
        const isMixed = isOverwrite || (added.length > 0 && removed.length > 0);
        call.report(changed ?? target.object, isMixed ? "modified" : added.length > 0 ? "tainted" : "untainted");
      },
    );
  },
};

/** A pattern without an effect matches every effect. */
function matches({ key, effect }: corev1.Taint, pattern: corev1.Taint): boolean {
  return key === pattern.key && effect === (pattern.effect ?? effect);
}

function parseTaint(word: string): corev1.Taint {
  const [pair, effect] = cut(word.replace(/-$/, ""), ":");
  const [key, value] = cut(pair, "=");
  if (effect === undefined && !word.endsWith("-")) throw new UsageError(`invalid taint spec: ${word}`);
  if (effect !== undefined && !["NoSchedule", "PreferNoSchedule", "NoExecute"].includes(effect))
    throw new UsageError(`invalid taint effect: ${effect}, unsupported taint effect`);
  return { key, value, effect } as corev1.Taint;
}
