import { isNotFound, type KubeObject } from "@lenj/client";
import { pathOf } from "../api/api.js";
import { groupKind } from "../api/resource-types.js";
import { fetchReference, type Reference, resolveReferences } from "../api/targets.js";
import { failedWhen } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { allNamespacesFlag, dryRunFlag, fieldSelectorFlag, type Subcommand, selectionFlags } from "../cli/subcommand.js";
import { waitForAll } from "./wait.js";

const propagationPolicies = { background: "Background", foreground: "Foreground", orphan: "Orphan" };

export const deleteCommand: Subcommand = {
  name: "delete",
  usage: "TYPE [NAME...] | TYPE/NAME...",
  summary: "Delete objects and wait until they are gone",
  flags: {
    ...selectionFlags,
    ...fieldSelectorFlag,
    ...allNamespacesFlag,
    ...dryRunFlag,
    "--cascade[=background]": "what happens to dependents: background (default), foreground or orphan",
    "--grace-period=N": "seconds that a pod has to terminate",
    "--now": "same as --grace-period=1",
    "--force": "remove the object without waiting for the kubelet",
    "--ignore-not-found": "succeed if an object does not exist",
    "--wait": "wait until the objects are gone (default true)",
    "--timeout=DURATION": "how long to wait (default: forever)",
    "-o, --output=FORMAT": "name",
  },
  async run(call) {
    const { flags } = call;
    const references = await resolveReferences(call);
    const gracePeriodSeconds = gracePeriodOf(call);
    if (gracePeriodSeconds === 0)
      call.warn(
        "Warning: Immediate deletion does not wait for confirmation that the running resource has been terminated. The resource may continue to run on the cluster indefinitely.",
      );
    const named: Reference[] = [];
    await call.each(references, async (one) => named.push(...(one.name === undefined ? await fetchReference(call, one) : [one])));
    if (named.length === 0 && call.errors.length === 0) call.print("No resources found");
    if (flags.has("namespace") && named.some(({ type }) => !type.namespaced))
      call.warn("Warning: deleting cluster-scoped resources, not scoped to the provided namespace");
    const isSelection = references.some(({ name }) => name === undefined);
    await deleteObjects(call, named, { gracePeriodSeconds, ignoreNotFound: flags.is("ignore-not-found", isSelection) });
  },
};

function gracePeriodOf({ flags }: Invocation): number | undefined {
  if (flags.is("now") && flags.has("grace-period")) throw new Error("--now and --grace-period cannot be specified together");
  const seconds = flags.is("now") ? 1 : (flags.integer("grace-period") ?? -1);
  if (!flags.is("force")) return seconds < 0 ? undefined : Math.max(seconds, 1);
  if (seconds > 0) throw new Error("--force and --grace-period greater than 0 cannot be specified together");
  return 0;
}

export async function deleteObjects(
  call: Invocation,
  references: readonly Reference[],
  { ignoreNotFound, gracePeriodSeconds }: { readonly ignoreNotFound: boolean; readonly gracePeriodSeconds?: number | undefined },
): Promise<void> {
  const { flags } = call;
  const propagationPolicy = propagationPolicies[flags.choice("cascade", ["background", "foreground", "orphan"]) ?? "background"];
  const body = { propagationPolicy, gracePeriodSeconds, dryRun: call.dryRun && ["All"] };
  const remaining: (Reference & { uid: string })[] = [];
  await call.each(references, async (reference) => {
    try {
      const { metadata }: KubeObject = call.dryRun === "client" ? {} : await call.api.json("DELETE", pathOf(reference), { body });
      if (metadata?.uid !== undefined) remaining.push({ ...reference, uid: metadata.uid });
    } catch (error) {
      if (isNotFound(error) && ignoreNotFound) return;
      failedWhen("deleting", reference.source)(error);
    }
    const kind = groupKind(reference.type).toLowerCase();
    const operation = `${gracePeriodSeconds === 0 ? "force " : ""}deleted${call.dryRunSuffix}`;
    if (!flags.is("quiet"))
      call.print(flags.text("output") === "name" ? `${kind}/${reference.name}` : `${kind} "${reference.name}" ${operation}`);
  });
  if (call.dryRun !== undefined || call.errors.length > 0 || !flags.is("wait", true)) return;
  await waitForAll(
    call,
    remaining,
    flags.durationMs("timeout") || Number.POSITIVE_INFINITY,
    (object, { uid }) => object?.metadata?.uid !== uid,
  );
}
