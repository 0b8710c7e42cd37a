import { logPath } from "./kubelet-location.js";

it("lists all containers, in their start order, for a request that names none", () => {
  const spec = { containers: [{ name: "a" }, { name: "b" }], initContainers: [{ name: "init" }], ephemeralContainers: [{ name: "debug" }] };
  expect(() => logPath({ metadata: { namespace: "shop", name: "p" }, spec }, new URLSearchParams())).toThrow(
    "a container name must be specified for pod p, choose one of: [init a b debug]",
  );
});
