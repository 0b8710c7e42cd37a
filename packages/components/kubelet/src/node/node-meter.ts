import type { NodeSupply, PodUse } from "../eviction/core/eviction.js";

/** What is left on the node, and what its pods use, measured when asked for. */
export interface NodeMeter {
  supply(): Promise<NodeSupply>;
  /** By pod UID; pods that cannot be measured are absent. */
  pods(): Promise<ReadonlyMap<string, PodUse>>;
}
