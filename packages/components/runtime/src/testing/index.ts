export { busyboxLayer } from "./busybox-image.js";
export { startContainerd, startContainerdWith } from "./containerd.js";
export { type CRIClient, call, connectCRI } from "./cri-client.js";
export { type CRIContractFactory, runCRIContract } from "./cri-contract.js";
export { FaultyProxy } from "./faulty-proxy.js";
export { createTestNode, type RuntimeStarter, startLenjRuntime } from "./node-harness.js";
export { type PushedImage, RealRegistry, registryLogin } from "./real-registry.js";
export { makeCertificates } from "./test-certificates.js";
export {
  digestOf,
  imageConfigOf,
  packFiles,
  type TestFile,
  type TestImage,
  type TestLogin,
  TestRegistry,
  type TestTLS,
} from "./test-registry.js";
