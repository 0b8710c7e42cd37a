import { pod, record, runtimeState, sandbox } from "../testing/pod-fixtures.js";
import { probeSubject } from "./probe-subject.js";

it.each([
  ["True", true],
  ["False", false],
])("a restarted kubelet that finds Ready=%s keeps a container ready: %s", (status, expected) => {
  const before = {
    conditions: [{ type: "Ready", status }],
    containerStatuses: [{ name: "app", containerID: "lenj://app-0", ready: true }],
  };
  const input = {
    pod: { ...pod({}), status: before },
    runtime: runtimeState([sandbox()], [record("app")]),
    name: "app",
    kind: "readiness",
  };
  expect(probeSubject(input as never)?.passedBefore).toBe(expected);
});
