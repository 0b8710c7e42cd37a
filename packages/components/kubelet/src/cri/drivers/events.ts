// Decodes the runtime's events. Each event repeats its whole pod, so unchanged parts are decoded only once.
import {
  ContainerEventResponse,
  ContainerEventType,
  ContainerStatus,
  createListDecoder,
  PodSandboxStatus,
  withoutFields,
} from "@lenj/proto/cri";

export type RuntimeEvent =
  /** Nothing runs yet, or has for some time. */
  | { readonly kind: "created" | "deleted" }
  /** `sandbox` undefined: it is gone. */
  | { readonly kind: "changed"; readonly sandbox: PodSandboxStatus | undefined; readonly containers: readonly ContainerStatus[] };

const [sandboxField, containersField] = [4, 5];

export function createEventDecoder(): (message: Buffer) => RuntimeEvent {
  const decodeSandboxes = createListDecoder((bytes) => PodSandboxStatus.decode(bytes), sandboxField);
  const decodeContainers = createListDecoder((bytes) => ContainerStatus.decode(bytes), containersField);
  return (message) => {
    const { containerEventType } = ContainerEventResponse.decode(withoutFields(message, [sandboxField, containersField]));
    if (containerEventType === ContainerEventType.CONTAINER_CREATED_EVENT) return { kind: "created" };
    if (containerEventType === ContainerEventType.CONTAINER_DELETED_EVENT) return { kind: "deleted" };
    return { kind: "changed", sandbox: decodeSandboxes(message)[0], containers: decodeContainers(message) };
  };
}
