import type { LabConfig } from "@lenj/lab";
import { isNodeSelected, parseFilters } from "./filters.js";
import { describeNetwork, describeNode, type NodeIdentity, type NodeState, nodeRow } from "./objects.js";
import { compileFormat, formatObjects, formatTable } from "./templates.js";

const config = { ports: { apiserver: 40_001 }, kind: { name: "a", controlPlanes: 1 } } as LabConfig;
const endpoint = { id: "1e47abcdef012345", name: "a-control-plane", address: "10.200.1.1" };
const node: NodeIdentity = { ...endpoint, cluster: "a", ordinal: 1, isControlPlane: true, lab: { config }, createdAtMs: 0 };
const running: NodeState = { status: "running", pid: 7, startedAtMs: 0, finishedAtMs: undefined };

it.each([
  ["{{range.NetworkSettings.Networks}}{{.IPAddress}} {{.GlobalIPv6Address}}{{end}}", "10.200.1.1 fd00:10:200::1:1"],
  [
    '{{range $i, $v := index .NetworkSettings.Ports "6443/tcp"}}{{if eq $i 0}}{{$v.HostIp}}:{{$v.HostPort}}{{end}}{{end}}',
    "127.0.0.1:40001",
  ],
  ["{{json .NetworkSettings.Networks.other}} {{.NetworkSettings.Networks.other.IPAddress}}", "null <no value>"],
  ['{{index .Config.Labels "io.x-k8s.kind.role" | upper}}|{{index .Config.Labels "x"}}|', "CONTROL-PLANE||"],
  ["{{truncate .ID 6}} {{.Name}} {{.State.Running}}", "1e47ab /a-control-plane true"],
])("formats a node with %s", (format, text) => expect(formatObjects([describeNode(node, running, "kind")], format)).toBe(`${text}\n`));

it("fails as Docker does for a bad template", () => {
  expect(() => formatObjects([{}], "{{.Nope}}")).toThrow(expect.objectContaining({ exitCode: 1 }));
  expect(() => formatObjects([{}], "{{.Nope")).toThrow(expect.objectContaining({ exitCode: 64 }));
});

it("describes the network with IPv4 first", () => {
  const format = "{{range .IPAM.Config}}{{.Subnet}} {{.Gateway}} {{end}}{{range .Containers}}{{.IPv4Address}}{{end}}";
  expect(formatObjects([describeNetwork("kind", 0, [node])], format)).toBe(
    "10.200.0.0/16 10.200.0.1 fd00:10:200::/64 fd00:10:200::1 10.200.1.1/16\n",
  );
});

it("prints a subnet as the struct that it is in Docker", () =>
  expect(formatObjects([describeNetwork("kind", 0, [])], "{{index .IPAM.Config 0}}")).toBe("{10.200.0.0/16  10.200.0.1 map[]}\n"));

it("prints rows and aligns them", () => {
  const render = compileFormat('{{.Label "io.x-k8s.kind.cluster"}}\t{{.Status}}\t{{.Ports}}', 1);
  const rows = [running, { ...running, status: "exited" as const }].map((state) => render(nodeRow(node, state, "kind", false, 120_000)));
  expect(formatTable(rows)).toEqual([
    "a         Up 2 minutes                 127.0.0.1:40001->6443/tcp",
    "a         Exited (130) 2 minutes ago   ",
  ]);
});

it.each([
  ["name=^/a-control-plane$ status=running", true],
  ["name=worker name=control", true],
  ["name=control status=exited", false],
  ["label=io.x-k8s.kind.cluster label=io.x-k8s.kind.role=control-plane", true],
  ["label=io.x-k8s.kind.cluster=a label=io.x-k8s.kind.role=worker", false],
  ["network=kind publish=6000-7000 id=1e47", true],
])("filters by %s", (filters, is) => expect(isNodeSelected(parseFilters(filters.split(" ")), node, running, "kind")).toBe(is));

it.each([
  ["colour=red", "invalid filter 'colour'"],
  ["status=gone", "invalid filter 'status=gone'"],
  ["since=x", "does not support the filter since"],
  ["name", "bad format of filter"],
])("rejects the filter %s", (filter, message) =>
  expect(() => isNodeSelected(parseFilters([filter]), node, running, "kind")).toThrow(message),
);
