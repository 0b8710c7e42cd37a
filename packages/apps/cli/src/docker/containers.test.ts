import { planRun, reachablePortsOf } from "./containers.js";

const plan = (line: string) => planRun(line.split(" "), (name) => name === "kind");

it("takes only the network out of `docker run`", () => {
  expect(plan("-d --restart=always -p 127.0.0.1:5001:5000 --name r --net kind --network-alias a --rm registry:2 serve --net kind")).toEqual(
    {
      args: ["-d", "--restart=always", "--publish=127.0.0.1:5001:5000", "--name=r", "--rm", "registry:2", "serve", "--net", "kind"],
      aliases: ["a"],
      isDetached: true,
    },
  );
  expect(plan("--network host image --network kind")).toBeUndefined();
});

it("reaches a port where it is published, or else at the container's address", () => {
  const Ports = { "5000/tcp": [{ HostIp: "0.0.0.0", HostPort: "5001" }], "53/udp": null };
  const NetworkSettings = { Ports, Networks: { bridge: { IPAddress: "172.17.0.2" } } };
  expect(
    reachablePortsOf({ Id: "", Name: "", State: { Running: true }, Config: { ExposedPorts: { "80/tcp": {} } }, NetworkSettings }),
  ).toEqual([
    { port: 80, host: "172.17.0.2", hostPort: 80 },
    { port: 5000, host: "127.0.0.1", hostPort: 5001 },
  ]);
});
