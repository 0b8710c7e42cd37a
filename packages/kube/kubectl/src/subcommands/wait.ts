import { cut, delay } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import type { metav1 } from "@lenj/proto/k8s";
import { ignoreNotFound, retryDelayMs } from "../api/api.js";
import { fetchReference, type Reference, resolveReferences, type Target } from "../api/targets.js";
import { quote } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { allNamespacesFlag, fieldSelectorFlag, outputFlags, type Subcommand, selectionFlags } from "../cli/subcommand.js";
import { formatValue } from "../print/json.js";
import { compileField } from "../print/json-path.js";

interface Observed extends KubeObject {
  readonly status?: { readonly observedGeneration?: number; readonly conditions?: readonly Partial<metav1.Condition>[] };
}

type Condition<T = Target> = (object: Observed | undefined, target: T) => boolean;

export const timedOut = "timed out waiting for the condition";

export const wait: Subcommand = {
  name: "wait",
  usage: "TYPE [NAME...] | TYPE/NAME...",
  summary: "Wait until objects meet a condition",
  flags: {
    "--for=CONDITION": "create, delete, condition=TYPE[=STATUS] or jsonpath={PATH}[=VALUE]",
    "--timeout=DURATION": "how long to wait; 0 checks once (default 30s)",
    ...selectionFlags,
    ...fieldSelectorFlag,
    ...allNamespacesFlag,
    ...outputFlags,
  },
  async run(call) {
    const { clock, signal } = call.io;
    if (call.flags.all("for").length > 1) throw new Error("--for can be given only once");
    const goal = call.flags.text("for") ?? "";
    const isMet = parseCondition(goal);
    const timeoutMs = call.flags.durationMs("timeout") ?? 30_000;
    const endMs = timeoutMs < 0 ? Number.POSITIVE_INFINITY : clock.monotonicMs() + timeoutMs;
    const targets: Target[] = [];
    await call.each(await resolveReferences(call), async (reference) => {
      for (;;) {
        const reading = fetchReference(call, reference);
        const found = (await (goal === "create" || goal === "delete" ? reading.catch(ignoreNotFound) : reading)) ?? [];
        if (found.length > 0 || goal !== "create") return targets.push(...found);
        if (clock.monotonicMs() >= endMs) throw new Error(timedOut);
        await delay(clock, Math.min(retryDelayMs, endMs - clock.monotonicMs()), signal);
      }
    });
    if (targets.length === 0 && call.errors.length === 0 && goal !== "delete") throw new Error("no matching resources found");
    await waitForAll(call, targets, endMs - clock.monotonicMs(), (object, target) => {
      const isDone = isMet(object, target);
      if (isDone) call.report(object ?? target.object, "condition met");
      else if (timeoutMs === 0) throw new Error(`condition not met for ${target.type.resource}/${target.name}`);
      return isDone;
    });
  },
};

/** The objects share the timeout. */
export function waitForAll<T extends Reference>(
  call: Invocation,
  targets: readonly T[],
  timeoutMs: number,
  isMet: Condition<T>,
): Promise<void> {
  const endMs = call.io.clock.monotonicMs() + timeoutMs;
  return call.each(targets, async (target) => {
    if (!(await call.api.until<Observed>(target, endMs - call.io.clock.monotonicMs(), (object) => isMet(object, target))))
      throw new Error(`${timedOut} on ${target.type.resource}/${target.name}`);
  });
}

function parseCondition(goal: string): Condition {
  if (goal === "create") return (object) => object !== undefined;
  if (goal === "delete") return (object, target) => object?.metadata?.uid !== target.object.metadata?.uid;
  const [form, expression] = cut(goal, "=");
  if (form === "condition" && expression) return hasCondition(...cut(expression.toLowerCase(), "="));
  if (form === "jsonpath" && expression) return hasValue(expression);
  throw new Error(`unrecognized condition: ${quote(goal)}`);
}

function hasCondition(type: string, status = "true"): Condition {
  return (object) => {
    const condition = object?.status?.conditions?.find((one) => one.type?.toLowerCase() === type);
    const observed = condition?.observedGeneration ?? object?.status?.observedGeneration ?? Number.POSITIVE_INFINITY;
    return condition?.status?.toLowerCase() === status && observed >= (object?.metadata?.generation ?? 0);
  };
}

function hasValue(expression: string): Condition {
  const [, path = "", value] = /^(\{.*\}|(?:==|[^=])*)(?:=(.*))?$/s.exec(expression) ?? [];
  if (value === "") throw new Error("jsonpath wait has to have a value after equal sign, like --for=jsonpath='{.status.readyReplicas}'=3");
  const query = compileField(path);
  return (object) => {
    const found = query(object);
    if (found.length === 0 || value === undefined) return found.length > 0;
    if (found.length > 1) throw new Error("given jsonpath expression matches more than one value");
    if (typeof found[0] === "object" && found[0] !== null)
      throw new Error("jsonpath leads to a nested object or list which is not supported");
    return formatValue(found[0]).trim() === value.replace(/^["']+|["']+$/g, "").trim();
  };
}
