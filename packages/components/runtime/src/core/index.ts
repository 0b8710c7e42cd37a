export { builtInListOf, describeIgnored, isConfiguration, singleNetworkCondition } from "./cni/built-in-network.js";
export { type Descriptor, isSha256, type Manifest, resolveImage } from "./image-manifest.js";
export { formatImageReference, parseImageReference } from "./image-reference.js";
