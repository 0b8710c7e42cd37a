export { busyboxLayer } from "./busybox-image.js";
export { startContainerdWith } from "./containerd.js";
export { call, connectCRI } from "./cri-client.js";
export { FaultyProxy } from "./faulty-proxy.js";
export { type PushedImage, RealRegistry, registryLogin } from "./real-registry.js";
export { makeCertificates } from "./test-certificates.js";
export {
  digestOf,
  imageConfigOf,
  packFiles,
  type TestFile,
  type TestImage,
  TestRegistry,
} from "./test-registry.js";
