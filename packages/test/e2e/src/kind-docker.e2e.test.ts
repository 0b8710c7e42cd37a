// docs/reference/docker-wrapper.md
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { busyboxLayer, RealRegistry } from "@lenj/runtime/testing";
import { describeLab, eventually } from "./lab.js";
import { Reader } from "./reader.js";

const node = "kind-control-plane";

/** A daemon needs a bridge to publish a port. This stands for one whose container kind-registry publishes 5000 at `port`. */
function formatDocker(port: string): string {
  const NetworkSettings = { Ports: { "5000/tcp": [{ HostIp: "127.0.0.1", HostPort: port }] }, Networks: {} };
  const container = { Id: "ab".repeat(32), Name: "/kind-registry", State: { Running: true }, Config: {}, NetworkSettings };
  return `#!/bin/sh\ncase "$*" in "container inspect"*) echo '${JSON.stringify([container])}' ;; ps*) ;; *) echo "real $*"; exit 7 ;; esac\n`;
}

describeLab("the docker wrapper", () => {
  let reader: Reader;
  let registry: RealRegistry;
  const outcome = (command: string) => reader.type(`${command} 2>&1 || echo "exit $?"`);

  beforeAll(async () => {
    [reader, registry] = [new Reader().rootlessIfRequested(), await RealRegistry.start()];
    mkdirSync(`${reader.folder}/real`);
    writeFileSync(`${reader.folder}/real/docker`, formatDocker(registry.host.split(":")[1] ?? ""), { mode: 0o755 });
    await reader.type("lenj kind install bin --docker");
    await reader.type('export PATH="$PWD/bin:$PWD/real:$PATH" KUBECONFIG=$PWD/config');
    await reader.type("kind create cluster");
  }, 240_000);
  afterAll(() => Promise.all([reader.close(), registry.close()]), 120_000);

  it("serves nodes, also without Docker, and passes on the rest", async () => {
    const address = await reader.type("kubectl get nodes -o jsonpath={..addresses[0].address}");
    expect(await outcome(`PATH=bin docker inspect ${node} gone -f '{{.NetworkSettings.Networks.kind.IPAddress}}'`)).toBe(
      `${address}\nError: No such object: gone\nexit 1\n`,
    );
    expect(await outcome("docker exec -e A=b $(docker ps -qf label=io.x-k8s.kind.cluster=kind) sh -c 'echo $A $HOSTNAME; exit 3'")).toBe(
      `b ${node}\nexit 3\n`,
    );
    expect(await reader.type("kubectl config view -o jsonpath={..server}; echo")).toBe(
      `https://${await outcome(`docker port ${node} 6443`)}`,
    );
    expect(await outcome("docker exec web ls -l")).toBe("real exec web ls -l\nexit 7\n");
    expect(await outcome("PATH=bin docker build .")).toMatch(/needs Docker.*\nexit 127\n$/);
    expect(await outcome(`docker top ${node}`)).toMatch(/does not support `docker top`.*\nexit 125\n$/);
  }, 120_000);

  it("pulls from where a hosts.toml says, and from nowhere else", async () => {
    await registry.push("app:1", [busyboxLayer()], { config: { Cmd: ["/bin/busybox", "wget", "-qO-", "kind-registry:5000/v2/_catalog"] } });
    await reader.type("docker network connect kind kind-registry");
    for (const [name, port] of Object.entries({ right: 5000, wrong: 5999 })) {
      const directory = `/etc/containerd/certs.d/localhost:${port + 1}`;
      await reader.type(`docker exec ${node} mkdir -p ${directory}
        echo '[host."http://kind-registry:${port}"]' | docker exec -i ${node} cp /dev/stdin ${directory}/hosts.toml
        kubectl run ${name} --image=localhost:${port + 1}/app:1 --restart=OnFailure`);
      const expected = name === "right" ? "Completed" : `kind-registry:${port}/v2/app`;
      await eventually(name, async () => (await reader.type(`kubectl get pod ${name} -o jsonpath={..state}`)).includes(expected), 90_000);
    }
    expect(await reader.type("kubectl logs right")).toContain('["app"]');
  }, 240_000);

  it("stops the control plane with its node, and keeps the node's files", async () => {
    const directories = ["/opt/cni/bin", "/etc/cni/net.d", "/usr/local/share/ca-certificates", "/root"];
    await reader.type(`echo kept > lenj-note; for one in ${directories.join(" ")}; do docker cp lenj-note ${node}:$one/; done`);
    expect(directories.filter((one) => existsSync(`${one}/lenj-note`))).toEqual([]);
    const ask = "kubectl get --raw /readyz --request-timeout=2s";
    for (const [command, state, undo] of [
      ["pause", "paused", "unpause"],
      ["stop", "exited", "start"],
    ]) {
      expect(await outcome(`docker ${command} ${node}; docker ps -a --format '{{.State}}'`)).toBe(`${node}\n${state}\n`);
      expect(await outcome(ask)).toMatch(/exit 1\n$/);
      await reader.type(`docker ${undo} ${node}`);
      await eventually("the API server", async () => (await outcome(ask)) === "ok", 90_000);
    }
    expect(await reader.type(`for one in ${directories.join(" ")}; do docker cp ${node}:$one/lenj-note back; cat back; done`)).toBe(
      "kept\n".repeat(directories.length),
    );
    await reader.type(`docker exec ${node} systemctl restart kubelet`);
    expect(await reader.type(`docker exec ${node} cat /etc/kubernetes/admin.conf`)).toContain(`https://${node}:6443`);
  }, 300_000);
}, ["busybox", "dockerRegistry"]);
