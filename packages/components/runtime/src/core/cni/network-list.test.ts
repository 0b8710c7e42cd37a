import { PodSandboxConfig } from "@lenj/proto/cri";
import { addressesOf, describeFailure, isSince, mapsPorts, parseNetworkList, pluginEnvironment, pluginInput } from "./network-list.js";

const config = PodSandboxConfig.fromPartial({
  metadata: { name: "web", namespace: "shop", uid: "u1" },
  portMappings: [{ hostPort: 80, containerPort: 8080 }, { containerPort: 9 }],
});

it("reads lists and single networks, and says what is wrong with others", () => {
  const single = parseNetworkList('{"cniVersion": "0.4.0", "name": "n", "type": "bridge", "bridge": "b"}');
  expect(single).toMatchObject({ name: "n", plugins: [{ type: "bridge", bridge: "b" }] });
  for (const [text, problem] of [
    ['{"type": "bridge"}', "it has no name"],
    ['{"name": "n", "plugins": []}', "it has no plugins"],
    ['{"name": "n", "plugins": [{"type": "a"}, {"type": "../b"}]}', "plugins[1] has no type"],
  ] as const)
    expect(() => parseNetworkList(text)).toThrow(problem);
});

it("tells a plugin its own settings, what came before it, and only what it can use", () => {
  const list = parseNetworkList(
    '{"cniVersion": "1.0.0", "name": "n", "plugins": [{"type": "a"}, {"type": "b", "capabilities": {"portMappings": true, "ipRanges": true}}]}',
  );
  const [first, second] = list.plugins.map((plugin) =>
    JSON.parse(pluginInput(list, plugin, { config, ranges: ["10.1.0.0/24"] }, { ips: [] })),
  );
  expect(first).toEqual({ type: "a", cniVersion: "1.0.0", name: "n", prevResult: { ips: [] } });
  expect(second.runtimeConfig).toEqual({
    portMappings: [{ hostPort: 80, containerPort: 8080, protocol: "tcp", hostIP: "" }],
    ipRanges: [[{ subnet: "10.1.0.0/24" }]],
  });
  expect(mapsPorts(list)).toBe(true);
  expect(pluginEnvironment("ADD", { sandboxID: "id", namespace: "/run/ns", config }, ["/a", "/b"])).toEqual({
    CNI_COMMAND: "ADD",
    CNI_CONTAINERID: "id",
    CNI_NETNS: "/run/ns",
    CNI_IFNAME: "eth0",
    CNI_PATH: "/a:/b",
    CNI_ARGS: "IgnoreUnknown=1;K8S_POD_NAMESPACE=shop;K8S_POD_NAME=web;K8S_POD_INFRA_CONTAINER_ID=id;K8S_POD_UID=u1",
  });
});

it("reads results and failures of all versions", () => {
  expect(addressesOf({ ips: [{ address: "fd00::2/64" }, { address: "10.1.0.2/24" }] })).toEqual(["10.1.0.2", "fd00::2"]);
  expect(addressesOf({ ip4: { ip: "10.1.0.2/24" } })).toEqual(["10.1.0.2"]);
  expect(describeFailure("bridge", "ADD", '{"code": 7, "msg": "no range", "details": "left"}')).toBe(
    'plugin type="bridge" failed (add): no range; left',
  );
  expect(describeFailure("bridge", "DEL", "panic")).toBe('plugin type="bridge" failed (del): netplugin failed: "panic"');
  expect(["0.3.1", "0.4.0", "1.0.0"].map((cniVersion) => isSince({ cniVersion }, "0.4.0"))).toEqual([false, true, true]);
});
