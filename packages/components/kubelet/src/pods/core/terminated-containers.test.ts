import { endedContainers } from "./terminated-containers.js";

const status = (state: object) => [{ name: "c", image: "", imageID: "", ready: false, restartCount: 0, state }];

it("names each end once, with the kind of container", () => {
  const first = {
    initContainerStatuses: status({ terminated: { exitCode: 0, reason: "Completed" } }),
    containerStatuses: status({ running: {} }),
  };
  const second = { ...first, containerStatuses: status({ terminated: { exitCode: 137, reason: "OOMKilled" } }) };
  expect(endedContainers(undefined, first)).toEqual([{ type: "init_container", exitCode: 0, reason: "Completed" }]);
  expect(endedContainers(first, second)).toEqual([{ type: "container", exitCode: 137, reason: "OOMKilled" }]);
  expect(endedContainers(second, second)).toEqual([]);
});
