// Nobody keeps others off a whole zone: required anti-affinity reaches as far as a node.
// Source: plugin/pkg/admission/antiaffinity.
import type { AdmissionPlugin } from "../ports.js";
import { forbid } from "../refusal.js";
import { isMadeOrChanged, podOf } from "./pod-write.js";

const hostname = "kubernetes.io/hostname";

export const limitAntiAffinity: AdmissionPlugin = {
  name: "LimitPodHardAntiAffinityTopology",
  handles: isMadeOrChanged,
  validate: (write) => {
    const terms = podOf(write)?.spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    const wide = terms.find(({ topologyKey }) => topologyKey !== hostname);
    if (wide === undefined) return;
    const why = `affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey ${wide.topologyKey} but only key ${hostname} is allowed`;
    throw forbid(write, why);
  },
};
