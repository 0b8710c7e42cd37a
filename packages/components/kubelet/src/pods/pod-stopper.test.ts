import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import type { PodPorts } from "./pod-ports.js";
import { stopContainer, stopPod } from "./pod-stopper.js";

const pod: corev1.Pod = { metadata: { name: "p", namespace: "default", uid: "u" }, spec: { containers: [{ name: "c" }] } };
const runtime = { uid: "u", containers: [], sandboxes: [{ id: "s", ips: [] }] } as unknown as Parameters<typeof stopPod>[1]["runtime"];

it.each([
  ["was interrupted, is none", true, []],
  ["failed, is told", false, ["FailedKillPod"]],
])("a stop that %s", async (_, isInterrupted, expected) => {
  const told: string[] = [];
  const interrupt = new AbortController();
  const ports = {
    cri: {
      stopPodSandbox: () => {
        if (isInterrupted) interrupt.abort(new Error("The pod is terminating"));
        return Promise.reject(new Error("The pod is terminating"));
      },
    },
    events: { record: (_pod: unknown, _type: string, reason: string) => void told.push(reason) },
  } as unknown as PodPorts;
  await expect(stopPod(ports, { pod, runtime, graceSeconds: 1, signal: interrupt.signal })).rejects.toThrow();
  expect(told).toEqual(expected);
});

it("signals a container when its preStop hook outlasts the grace period, and leaves the hook two more seconds", async () => {
  const clock = new ManualClock();
  const cri = { execSync: jest.fn(() => new Promise(() => {})), stopContainer: jest.fn() };
  const record = jest.fn();
  const container = { name: "c", lifecycle: { preStop: { exec: { command: ["drain"] } } } };
  const input = { pod, container, containerID: "c1", name: "c", graceSeconds: 5, message: "", podIP: "" };
  const stopped = stopContainer({ clock, cri, events: { record } } as unknown as PodPorts, input);
  clock.advance(5_000);
  await stopped;
  expect(cri.execSync).toHaveBeenCalledWith("c1", ["drain"], 7, expect.anything());
  expect(cri.stopContainer).toHaveBeenCalledWith("c1", 2, expect.anything());
  expect(record.mock.calls.map(([, , reason]) => reason)).toEqual(["Killing"]);
});
