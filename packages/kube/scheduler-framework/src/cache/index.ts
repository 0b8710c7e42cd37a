export { ClusterCache } from "./cluster-cache.js";
export { resourceClaims } from "./device-cache.js";
