import { ContainerEventResponse, ContainerEventType } from "@lenj/proto/cri";
import { createEventDecoder } from "./events.js";

const pod = { podSandboxStatus: { id: "s" }, containersStatuses: [{ id: "a" }, { id: "b", exitCode: 1 }] };
const decode = (event: object) =>
  createEventDecoder()(Buffer.from(ContainerEventResponse.encode(ContainerEventResponse.fromPartial(event)).finish()));

it("reads the pod only of events that may call for something", () => {
  expect(decode({ ...pod, containerEventType: ContainerEventType.CONTAINER_CREATED_EVENT })).toEqual({ kind: "created" });
  expect(decode({ ...pod, containerEventType: ContainerEventType.CONTAINER_DELETED_EVENT })).toEqual({ kind: "deleted" });
  expect(decode({ ...pod, containerEventType: ContainerEventType.CONTAINER_STOPPED_EVENT })).toMatchObject({
    kind: "changed",
    sandbox: pod.podSandboxStatus,
    containers: pod.containersStatuses,
  });
});
