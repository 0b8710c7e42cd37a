import { ContainerConfig, ContainerEventResponse, ListContainersResponse, ListPodSandboxResponse, PodSandboxConfig } from "@lenj/proto/cri";
import { type ContainerRecord, containerExited, containerStarted, type SandboxRecord } from "../../core/records.js";
import { encodeContainerList, encodeEvent, encodeSandboxList } from "./encoding.js";
import { describeContainer, describeContainerStatus, describeSandbox, describeSandboxStatus } from "./messages.js";

const named = { metadata: { name: "web", attempt: 2 }, labels: { a: "1" }, annotations: { b: "2" } };
const sandbox: SandboxRecord = {
  config: PodSandboxConfig.fromPartial({ ...named, linux: { securityContext: { namespaceOptions: { network: 2 } } } }),
  id: "s",
  runtimeHandler: "",
  createdAt: 1n,
  ip: "10.244.1.2",
  cgroupPath: "",
  state: { name: "ready", pid: 2, shimPID: 1 },
};
const created: ContainerRecord = {
  config: ContainerConfig.fromPartial({
    ...named,
    image: { image: "web" },
    mounts: [{ hostPath: "/a" }],
    linux: { resources: { cpuShares: 2n } },
  }),
  id: "c",
  sandboxID: "s",
  imageID: "i",
  imageRef: "r",
  createdAt: 2n,
  logPath: "/log",
  cgroupPath: "",
  stopSignal: 15,
  user: { uid: 1, gid: 2, groups: [3] },
  state: { name: "created" },
};
const running = containerStarted(created, { startedAt: 3n, pid: 4, shimPID: 3 });
const exited = containerExited(running, { exitCode: 1, finishedAt: 4n, oomKilled: false });

it("says what the generated code would, at each turn of a pod's life", () => {
  const event = { containerId: "c", containerEventType: 1, createdAt: 5n };
  const stopped: SandboxRecord = { ...sandbox, ip: "", state: { name: "notReady" } };
  for (const [pod, container] of [
    [sandbox, created],
    [sandbox, running],
    [stopped, exited],
  ] as const) {
    expect(ListPodSandboxResponse.decode(encodeSandboxList([pod])).items).toEqual([describeSandbox(pod)]);
    expect(ListContainersResponse.decode(encodeContainerList([container])).containers).toEqual([describeContainer(container)]);
    expect(ContainerEventResponse.decode(encodeEvent({ event, sandbox: pod, containers: [container] }))).toEqual({
      ...event,
      podSandboxStatus: describeSandboxStatus(pod),
      containersStatuses: [describeContainerStatus(container)],
    });
  }
});
