// The families that compare the API server's handlers for built-in kinds.
import { allocations } from "./allocations.js";
import type { Family } from "./dice.js";
import { mistakes, reads } from "./requests.js";
import { access, certificates, namespaces, pods, scale } from "./subresources.js";
import { verbs } from "./verbs.js";

export const apiFamilies: Readonly<Record<string, Family>> = {
  verbs,
  scale,
  pods,
  namespaces,
  access,
  certificates,
  reads,
  mistakes,
  allocations,
};
