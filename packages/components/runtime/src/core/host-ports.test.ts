import { PodSandboxConfig } from "@lenj/proto/cri";
import { formatHostPorts, observeHostPorts } from "./host-ports.js";
import type { SandboxRecord } from "./records.js";
import { planSysctls } from "./sysctls.js";

const record = (ip: string, createdAt: bigint, portMappings: object[], name: "ready" | "notReady" = "ready"): SandboxRecord => ({
  id: ip,
  config: PodSandboxConfig.fromPartial({ portMappings }),
  runtimeHandler: "",
  createdAt,
  ip,
  cgroupPath: "/x",
  state: name === "ready" ? { name, pid: 1, shimPID: 2 } : { name },
});

describe("observeHostPorts()", () => {
  it("takes running pods' mappings, the youngest pod's first", () => {
    const mapping = { protocol: 0, containerPort: 80, hostPort: 8080, hostIp: "" };
    const ports = observeHostPorts([
      record("10.244.0.2", 1n, [mapping]),
      record("10.244.0.3", 2n, [
        { ...mapping, protocol: 1, hostIp: "127.0.0.1" },
        { ...mapping, hostPort: 0 },
      ]),
      record("10.244.0.4", 3n, [mapping], "notReady"),
    ]);
    expect(ports).toEqual([
      { podIP: "10.244.0.3", protocol: "udp", containerPort: 80, hostPort: 8080, hostIP: "127.0.0.1" },
      { podIP: "10.244.0.2", protocol: "tcp", containerPort: 80, hostPort: 8080, hostIP: undefined },
    ]);
    expect(formatHostPorts(ports)).toContain("ip daddr 127.0.0.1 udp dport 8080 dnat to 10.244.0.3:80");
  });

  it("gives a port of the node on both of its addresses to a pod that has two", () => {
    const mapping = { protocol: 0, containerPort: 80, hostPort: 8080, hostIp: "" };
    const only = (hostIp: string): string[] =>
      observeHostPorts([{ ...record("10.244.0.2", 1n, [{ ...mapping, hostIp }]), ipv6: "fd00::2" }]).map(({ podIP }) => podIP);
    expect([only(""), only("0.0.0.0"), only("::"), only("fd00::1")]).toEqual([
      ["10.244.0.2", "fd00::2"],
      ["10.244.0.2"],
      ["fd00::2"],
      ["fd00::2"],
    ]);
    const ports = observeHostPorts([{ ...record("10.244.0.2", 1n, [mapping]), ipv6: "fd00::2" }]);
    expect(formatHostPorts(ports, true)).toContain("tcp dport 8080 dnat to [fd00::2]:80");
  });

  it("leaves no rule behind when no pod has any", () => {
    expect(formatHostPorts([]).trim().split("\n").at(-1)).toMatch(/^flush table/);
  });
});

describe("planSysctls()", () => {
  it("opens low ports and ping in a network of its own, unless the pod says otherwise", () => {
    const asked = { "net.ipv4.ip_unprivileged_port_start": "1024" };
    expect(planSysctls(asked, true)).toEqual([
      { path: "net/ipv4/ip_unprivileged_port_start", value: "1024", isOptional: false },
      { path: "net/ipv4/ping_group_range", value: "0 2147483647", isOptional: true },
    ]);
    expect(planSysctls({}, false)).toEqual([]);
  });
});
