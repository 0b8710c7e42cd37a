// Says on a PVC that asks for more than it has that somebody else must expand its volume: no in-tree plugin does that any more.
// Source: pkg/controller/volume/expand.
import { Quantity } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";

type Claim = corev1.PersistentVolumeClaim;

const requestOf = ({ spec }: Claim): Quantity => Quantity.parse(spec?.resources?.requests?.["storage"] ?? "0");
const capacityOf = ({ status }: Claim): Quantity => Quantity.parse(status?.capacity?.["storage"] ?? "0");

function needsExpansion(before: Claim | undefined, claim: Claim | undefined): boolean {
  if (claim?.status?.phase !== "Bound" || requestOf(claim).compare(capacityOf(claim)) <= 0) return false;
  return before === undefined || [requestOf, capacityOf].some((sizeOf) => sizeOf(claim).compare(sizeOf(before)) > 0);
}

export function createVolumeExpansionController(context: ControllerContext): Controller {
  const claims = context.informers.informer<Claim>(resources.persistentVolumeClaims);
  return defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    name: "volume_expand",
    component: "volume_expand",
    resource: resources.persistentVolumeClaims,
    watches: [watch(claims, itself, { predicate: needsExpansion })],
    observe: (name) => {
      const object = claims.lister.getByKey(name);
      return object && { object };
    },
    plan: () => ({
      events: [{ type: "Normal", reason: "ExternalExpanding", message: "waiting for an external controller to expand this PVC" }],
    }),
  });
}
