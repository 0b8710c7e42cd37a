import { delay, ignoring } from "@lenj/base";
import { isConflict } from "@lenj/client";
import type { autoscalingv1, autoscalingv2 } from "@lenj/proto/k8s";
import { retryDelayMs } from "../api/api.js";
import { groupKind } from "../api/resource-types.js";
import { fetchTargets } from "../api/targets.js";
import { createGenerated, modify } from "../api/write.js";
import { dryRunFlag, fileFlags, outputFlags, recordFlag, type Subcommand, selectionFlags, writeFlags } from "../cli/subcommand.js";

export const scale: Subcommand = {
  name: "scale",
  usage: "TYPE NAME... | TYPE/NAME...",
  summary: "Set the number of replicas",
  manager: "kubectl",
  flags: {
    "--replicas=N": "desired number of pods",
    "--current-replicas=N": "fail unless this is the current number",
    ...recordFlag,
    ...selectionFlags,
    ...outputFlags,
    ...dryRunFlag,
  },
  async run(call) {
    const replicas = Number(call.flags.require("replicas"));
    const expected = call.flags.integer("current-replicas");
    if (replicas < 0) throw new Error("The --replicas=COUNT flag is required, and COUNT must be greater than or equal to 0");
    const targets = await fetchTargets(call);
    if (targets.length === 0 && call.errors.length === 0) throw new Error("no objects passed to scale");
    await call.each(targets, async (target) => {
      const address = { ...target, subresource: "scale" };
      // The Scale carries a resourceVersion as a precondition, and a status update in between causes a conflict.
      for (;;) {
        const current = expected === undefined ? undefined : await call.api.get<autoscalingv1.Scale>(address);
        const actual = current && (current.spec?.replicas ?? 0);
        if (actual !== expected) throw new Error(`Expected replicas to be ${expected}, was ${actual}`);
        const body = { metadata: current?.metadata, spec: { replicas } };
        if (call.dryRun === "client" || (await call.api.patch(address, "merge", body, call.writeQuery).catch(ignoring(isConflict)))) break;
        await delay(call.io.clock, retryDelayMs, call.io.signal);
      }
      if (call.flags.is("record")) await modify(call, target, () => undefined);
      call.report(target.object, "scaled");
    });
  },
};

export const autoscale: Subcommand = {
  name: "autoscale",
  usage: "TYPE NAME | TYPE/NAME",
  summary: "Create a HorizontalPodAutoscaler",
  flags: {
    "--min=N": "fewest pods (default 1)",
    "--max=N": "most pods",
    "--cpu=TARGET": "average CPU use per pod: a percentage of its request, or a quantity",
    "--memory=TARGET": "the same for memory",
    "--cpu-percent=N": "same as --cpu=N%",
    "--name=NAME": "name of the autoscaler (default: the object's name)",
    ...fileFlags,
    ...writeFlags,
  },
  async run(call) {
    const { flags } = call;
    const [minReplicas, maxReplicas] = [flags.integer("min"), Number(flags.require("max"))];
    if (maxReplicas < (minReplicas ?? 0))
      throw new Error(`--max=MAXPODS must be larger or equal to --min=MINPODS, max: ${maxReplicas}, min: ${minReplicas}`);
    if (flags.has("cpu") && flags.has("cpu-percent")) throw new Error("--cpu-percent and --cpu are mutually exclusive");
    const cpu = flags.has("cpu-percent") ? `${flags.text("cpu-percent")}%` : flags.text("cpu");
    const metrics = [...resourceMetrics("cpu", cpu, "m"), ...resourceMetrics("memory", flags.text("memory"), "Mi")];
    await call.each(await fetchTargets(call), async ({ type, name, namespace, object }) => {
      if (!type.subresources?.some(({ subresource }) => subresource === "scale"))
        throw new Error(`cannot autoscale a ${groupKind(type)}: it has no scale subresource`);
      const metadata = { name: flags.text("name") ?? name, ...(namespace !== call.namespace && { namespace }) };
      const spec = { scaleTargetRef: { apiVersion: object.apiVersion, kind: type.kind, name }, minReplicas, maxReplicas, metrics };
      call.report(
        await createGenerated(call, { apiVersion: "autoscaling/v2", kind: "HorizontalPodAutoscaler", metadata, spec }),
        "autoscaled",
      );
    });
  },
};

function resourceMetrics(name: string, value: string | undefined, defaultUnit: string): autoscalingv2.MetricSpec[] {
  if (value === undefined) return [];
  const target: autoscalingv2.MetricTarget = /^\d+%$/.test(value)
    ? { type: "Utilization", averageUtilization: Number.parseInt(value, 10) }
    : { type: "AverageValue", averageValue: /\d$/.test(value) ? value + defaultUnit : value };
  return [{ type: "Resource", resource: { name, target } }];
}
