import { ManualClock } from "@lenj/base";
import { ApiError } from "@lenj/client";
import { runInPod, UnobservedError } from "./pod-checks.js";

const { signal } = new AbortController();
const hang = () => new Promise(() => {});
const refuse = (message: string) => () => Promise.reject(new Error(message));
const podWith = (state: object) => async () => ({
  metadata: { name: "db-0" },
  spec: { containers: [{ name: "db" }] },
  status: { containerStatuses: [{ name: "db", state }] },
});
const [running, waiting] = [podWith({ running: {} }), podWith({ waiting: {} })];
const gone = () => Promise.reject(new ApiError({ code: 404, reason: "NotFound" }));
const hangOr = (other: () => Promise<unknown>) => (request: { command: string[] }) => (request.command[0] === "true" ? other() : hang());

async function outcomeIn(place: string, { get = running, exec, readPath = hang, container }: Record<string, unknown>) {
  const clock = new ManualClock();
  const client = {
    get: async ({ kind }: { kind?: string }) =>
      kind === "Deployment" ? { spec: { selector: { matchLabels: { app: "db" } } } } : (get as typeof running)(),
    list: async () => ({ items: [await running()] }),
  };
  const check = { type: "run", argv: ["psql"], in: place, container, namespace: "default", timeoutMs: 1_000 };
  const findResource = async (kind: string) => ({ kind: kind === "pod" ? "Pod" : "Deployment" });
  const outcome = runInPod(check as never, { clock, client, exec, readPath } as never, findResource as never, signal).then(
    () => "passed",
    (error) => (error instanceof UnobservedError ? "unknown" : "failed"),
  );
  for (let step = 0; step < 2; step++) {
    await new Promise(setImmediate);
    clock.advance(500);
  }
  return await outcome;
}

it.each([
  ["exit code 0", { exec: async () => 0 }, "passed", "passed"],
  ["exit code 3", { exec: async () => 3 }, "failed", "failed"],
  ["a killed command", { exec: async () => 137 }, "failed", "unknown"],
  ["a pod that is gone", { get: gone, exec: refuse("any") }, "failed", "unknown"],
  ["a container that is not running", { get: waiting, exec: refuse("any") }, "failed", "unknown"],
  ["a container that the pod lacks", { exec: refuse("container x not found"), container: "x" }, "unknown", "unknown"],
  ["an API server that is down", { get: refuse("pod not found"), exec: refuse("pod not found") }, "unknown", "unknown"],
  ["a kubelet that is down", { exec: refuse("command terminated with exit code 1") }, "unknown", "unknown"],
  ["a command that hangs", { exec: hangOr(async () => 0) }, "failed", "failed"],
  ["a command that hangs in an image without `true`", { exec: hangOr(refuse("any")), readPath: async () => "" }, "failed", "failed"],
  ["a node that hangs", { exec: hang }, "unknown", "unknown"],
])("judges %s by what it observes, in a named pod and in a workload", async (_, ports, inPod, inWorkload) => {
  expect([await outcomeIn("pod/db-0", ports), await outcomeIn("deployment/db", ports)]).toEqual([inPod, inWorkload]);
});
