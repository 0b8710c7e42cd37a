// apply --prune. Source of the types: kubernetes.io, "Declarative Management of Kubernetes Objects".
import type { KubeObject } from "@lenj/client";
import type { Invocation } from "../cli/invocation.js";
import { pathOf } from "./api.js";
import { expandTypes } from "./resource-types.js";
import { selectorQuery } from "./targets.js";
import { nameOf } from "./workloads.js";
import { lastAppliedOf } from "./write.js";

const defaultTypes = "cm,ep,pvc,po,rc,secrets,svc,jobs,cj,ing,ds,deploy,rs,sts,ns,pv";

/** Deletes the selected objects that an earlier apply wrote, in the namespaces of the applied objects. */
export async function prune(call: Invocation, applied: readonly KubeObject[]): Promise<void> {
  const allowed = call.flags.all("prune-allowlist").map((kind) => kind.replace(/^(.*)\/.*\/(.*)/, "$2.$1").replace(/\.core$/, ""));
  const namespaces = new Set(applied.flatMap(({ metadata }) => metadata?.namespace ?? []));
  const body = { propagationPolicy: "Background", dryRun: call.dryRun && ["All"] };
  for (const type of expandTypes(await call.types(), allowed.join().toLowerCase() || defaultTypes))
    for (const namespace of type.namespaced ? namespaces : [undefined])
      for (const object of await call.api.list({ type, namespace }, selectorQuery(call))) {
        if (lastAppliedOf(object) === undefined || applied.some(({ metadata }) => metadata?.uid === object.metadata?.uid)) continue;
        if (call.dryRun !== "client") await call.api.json("DELETE", pathOf({ type, namespace, name: nameOf(object) }), { body });
        call.report(object, "pruned");
      }
}
