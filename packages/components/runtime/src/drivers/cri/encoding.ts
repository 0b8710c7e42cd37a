// Lists and events of the CRI from records. Kubelets list all the time, and every event repeats all of its pod, but a record is replaced
// when it changes and its configuration stays: each is encoded once.
import { Container, ContainerEventResponse, ContainerStatus, createListEncoder, PodSandbox, PodSandboxStatus } from "@lenj/proto/cri";
import type { ContainerRecord, SandboxRecord } from "../../core/records.js";
import { describeContainer, describeContainerStatus, describeSandbox, describeSandboxStatus } from "./messages.js";

/** What happened, and the pod as it is then. */
export interface PodEvent {
  readonly event: Pick<ContainerEventResponse, "containerId" | "containerEventType" | "createdAt">;
  readonly sandbox: SandboxRecord | undefined;
  readonly containers: readonly ContainerRecord[];
}

interface MessageType<Message> {
  encode(message: Message): { finish(): Uint8Array };
  create(): Message;
}

/** Encodes the fields `ofConfig` once for each configuration. A message is its fields one after the other, in any order. */
function inTwoParts<Record extends { readonly config: object }, Message extends object>(
  type: MessageType<Message>,
  describe: (record: Record) => Message,
  ofConfig: readonly (keyof Message)[],
): (record: Record) => Uint8Array {
  const known = new WeakMap<object, Uint8Array>();
  const empty = type.create();
  return (record) => {
    const changing = describe(record);
    const lasting = { ...empty };
    for (const field of ofConfig) [lasting[field], changing[field]] = [changing[field], empty[field]];
    const bytes = known.get(record.config) ?? type.encode(lasting).finish();
    known.set(record.config, bytes);
    return Buffer.concat([type.encode(changing).finish(), bytes]);
  };
}

const names = ["metadata", "labels", "annotations"] as const;

export const encodeSandboxList = createListEncoder(inTwoParts(PodSandbox, describeSandbox, names));
export const encodeContainerList = createListEncoder(inTwoParts(Container, describeContainer, [...names, "image"]));

const encodeSandboxStatus = createListEncoder(inTwoParts(PodSandboxStatus, describeSandboxStatus, [...names, "linux"]), 4);
const encodeContainerStatuses = createListEncoder(
  inTwoParts(ContainerStatus, describeContainerStatus, [...names, "image", "mounts", "resources"]),
  5,
);

export function encodeEvent({ event, sandbox, containers }: PodEvent): Buffer {
  const head = ContainerEventResponse.encode({ ...event, containersStatuses: [] }).finish();
  return Buffer.concat([head, encodeSandboxStatus(sandbox === undefined ? [] : [sandbox]), encodeContainerStatuses(containers)]);
}
