// Nodes with rare devices are tainted by the devices' name: who asks for one may go there.
// Source: plugin/pkg/admission/extendedresourcetoleration.
import { isExtendedResource } from "@lenj/api";
import type { AdmissionPlugin } from "../ports.js";
import { isMadeOrChanged, podOf } from "./pod-write.js";

export const extendedResourceToleration: AdmissionPlugin = {
  name: "ExtendedResourceToleration",
  handles: isMadeOrChanged,
  admit: (write) => {
    const spec = podOf(write)?.spec;
    if (spec === undefined) return;
    const asked = [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ resources }) => Object.keys(resources?.requests ?? {}));
    for (const key of [...new Set(asked.filter(isExtendedResource))].sort()) {
      const tolerations = spec.tolerations ?? [];
      const isThere = tolerations.some((one) => one.key === key && one.operator === "Exists" && one.effect === "NoSchedule");
      if (!isThere) spec.tolerations = [...tolerations, { key, operator: "Exists", effect: "NoSchedule" }];
    }
  },
};
