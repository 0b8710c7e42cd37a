export {
  ApiError,
  type ClientConfig,
  isAlreadyExists,
  isConflict,
  isForbidden,
  isNotFound,
  isUnavailable,
  type KubeObject,
  resources,
  type Stored,
} from "@lenj/client";
export type { Manifests } from "@lenj/client/manifests";
export type { FaultType, PodSelection, PowerCut, VolumeCut } from "@lenj/faults";
export type { appsv1, batchv1, corev1, metav1, networkingv1, rbacv1 } from "@lenj/proto/k8s";
export { Client, type ConnectOptions, connect, type ExecOptions, type ExecResult, type LogOptions } from "./drivers/client.js";
export {
  type FaultParameters,
  type FaultStatus,
  type InjectedFault,
  type Lab,
  startLab,
  type TestHooks,
  type TestLab,
  useLab,
} from "./drivers/lab.js";
export type { EventType, Informer, Manifest, Resource, Selector, WriteOptions } from "./drivers/resource.js";
