// Explains an object of any kind.
import { attempt } from "@lenj/base";
import { qualifiedResource, resources } from "@lenj/client";
import { parseAbout } from "@lenj/explain";
import { type Cause, conditionCause, warningCauses } from "@lenj/explain/cause";
import { explainLive } from "@lenj/explain/live";
import { ClusterView } from "@lenj/explain/view";
import { readStatusWithReconciles } from "@lenj/lab";
import { conditionsOf } from "../model/facts.js";
import { formatKind, type ObjectRef } from "../model/object-ref.js";
import type { Explanation } from "../protocol/reads.js";
import type { ReadAccess } from "./access.js";
import type { Kinds } from "./kinds.js";

export async function explainObject(access: ReadAccess, kinds: Kinds, ref: ObjectRef, signal: AbortSignal): Promise<Explanation> {
  const about = `${formatKind(ref)}/${ref.name}`;
  const cluster = { ...access, clock: access.realClock, status: await readStatusWithReconciles(access.lab) };
  const { cause, outputs } = canExplain(about)
    ? await explainLive(cluster, about, ref.namespace ?? "default", signal)
    : { cause: await reportedCauses(access, kinds, ref, signal) };
  const convert = ({ output, causes = [], decidedBy: _, code: __, ...rest }: Cause): Explanation => ({
    ...rest,
    logLines: (output && outputs?.get(output)) ?? [],
    causes: causes.map(convert),
  });
  return convert(cause);
}

function canExplain(about: string): boolean {
  return attempt(() => parseAbout(about).kind.hasNoRules !== true) ?? false;
}

/** For a kind that `lenj why` has no rules for. */
async function reportedCauses({ client }: ReadAccess, kinds: Kinds, ref: ObjectRef, signal: AbortSignal): Promise<Cause> {
  const object = await client.get(...(await kinds.locate(ref, signal)), { signal });
  const { uid, deletionTimestamp, finalizers = [] } = object.metadata ?? {};
  const { items } = await client.list(resources.events, { fieldSelector: `involvedObject.uid=${uid}`, signal });
  const causes = [
    ...(deletionTimestamp
      ? finalizers.map(
          (name): Cause => ({ code: "blocked", text: `its deletion waits for the finalizer ${name}`, since: deletionTimestamp }),
        )
      : []),
    ...conditionsOf(object)
      .filter(({ tone }) => tone !== "good")
      .map(conditionCause),
    ...warningCauses(object, new ClusterView(new Map([[qualifiedResource(resources.events), items]]))),
  ];
  return {
    code: "state",
    text: `${ref.kind} ${ref.name} reports${causes.length === 0 ? " no problem" : ":"}`,
    causes,
    notChecked: "anything but its conditions, warning events and finalizers",
  };
}
