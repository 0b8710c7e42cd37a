import { age, column, defineResource, defineTable, FieldPath, name, semanticEqual, specChanges } from "@lenj/apimachinery";
import type { discoveryv1 } from "@lenj/proto/k8s";
import { addressWarnings } from "../../../validation/addresses.js";
import { warnEach } from "../../../validation/warnings.js";
import { validateSlice } from "./validation.js";

const gvk = { group: "discovery.k8s.io", version: "v1", kind: "EndpointSlice" } as const;

export const endpointSlice = defineResource<discoveryv1.EndpointSlice>({
  gvk,
  plural: "endpointslices",
  scope: "Namespaced",
  storageVersionHash: "qgS0xkrxYAI=",
  hasGeneration: true,
  generationChanges: (object, old) => specChanges(object, old) || !semanticEqual(object.metadata?.labels ?? {}, old.metadata?.labels ?? {}),
  defaults({ ports }) {
    for (const port of ports ?? []) {
      port.name ??= "";
      port.protocol ??= "TCP";
    }
  },
  strategy: {
    prepareForCreate: dropTopology,
    prepareForUpdate: dropTopology,
    validateCreate: (slice) => validateSlice(slice),
    validateUpdate: validateSlice,
    warningsOnCreate: (slice) => [
      ...(slice.addressType === "FQDN" ? ["spec.addressType: FQDN endpoints are deprecated"] : []),
      ...warningsOf(slice),
    ],
    warningsOnUpdate: warningsOf,
  },
  table: defineTable<discoveryv1.EndpointSlice>([
    name,
    [column("AddressType"), ({ addressType }) => addressType ?? ""],
    [
      column("Ports"),
      ({ ports }) => shorten((ports ?? []).map((port) => (port.port === undefined ? (port.name ?? "*") : String(port.port)))),
    ],
    [column("Endpoints"), ({ endpoints }) => shorten((endpoints ?? []).flatMap(({ addresses }) => addresses ?? []))],
    age,
  ]),
});

const shownMax = 3;

function shorten(items: readonly string[]): string {
  if (items.length === 0) return "<unset>";
  return items.slice(0, shownMax).join(",") + (items.length > shownMax ? ` + ${items.length - shownMax} more...` : "");
}

/** Only v1beta1 could write the field. */
function dropTopology({ endpoints }: discoveryv1.EndpointSlice): void {
  for (const endpoint of endpoints ?? []) delete endpoint.deprecatedTopology;
}

const ownManagers = ["endpointslice-controller.k8s.io", "endpointslicemirroring-controller.k8s.io"];

function warningsOf({ metadata, endpoints }: discoveryv1.EndpointSlice): string[] {
  if (ownManagers.includes(metadata?.labels?.["endpointslice.kubernetes.io/managed-by"] ?? "")) return [];
  return warnEach(endpoints, FieldPath.of("endpoints"), ({ addresses }, at) => warnEach(addresses, at.child("addresses"), addressWarnings));
}
