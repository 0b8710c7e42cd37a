// Another kubelet than ours in a test's node sandbox: upstream's, with our store and api-server to work for.
//
// U1. It changes nothing outside of the node sandbox: the settings of the kernel and the directories that it would write to are covered first.

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { programOf } from "@lenj/base/programs";
import { eventually, spawnLogged } from "@lenj/base/testing";
import { type ApiClient, createApiClient, formatKubeconfig, parseKubeconfig, resources } from "@lenj/client";
import { writeTestCredentials } from "@lenj/component-base/testing";

/** It takes no address of the loopback range for its node. */
const nodeIP = "10.200.1.1";

/** What it sets for the whole host unless it finds these values. */
const kernelSettings = {
  "vm/overcommit_memory": 1,
  "vm/panic_on_oom": 0,
  "kernel/panic": 10,
  "kernel/panic_on_oops": 1,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
};

/** Everything ends with the node sandbox. Resolves with an administrator's client. */
export async function startUpstreamKubelet(directory: string, program: string, runtimeEndpoint: string): Promise<ApiClient> {
  const client = await startControlPlane(directory);
  for (const [name, value] of Object.entries(kernelSettings)) {
    const cover = `${directory}/${name.replaceAll("/", ".")}`;
    writeFileSync(cover, `${value}\n`);
    execFileSync("mount", ["--bind", cover, `/proc/sys/${name}`]);
  }
  for (const path of ["/var/lib", "/var/log"]) execFileSync("mount", ["-t", "tmpfs", "tmpfs", path]);
  execFileSync("ip", ["address", "add", `${nodeIP}/32`, "dev", "lo"]);
  const config = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    containerRuntimeEndpoint: runtimeEndpoint,
    failSwapOn: false,
    failCgroupV1: false,
    oomScoreAdj: 0,
    makeIPTablesUtilChains: false,
    imageGCHighThresholdPercent: 100,
    evictionHard: { "memory.available": "100Mi" },
  };
  writeFileSync(`${directory}/kubelet.json`, JSON.stringify(config));
  spawnLogged(`${directory}/kubelet.log`, [
    ...[program, `--config=${directory}/kubelet.json`, `--kubeconfig=${directory}/kubeconfig`, `--root-dir=${directory}/kubelet`],
    ...["--hostname-override=n1", `--node-ip=${nodeIP}`],
  ]);
  return client;
}

async function startControlPlane(directory: string): Promise<ApiClient> {
  const { admin, serverFlags, tokenFlags } = await writeTestCredentials(directory);
  const kubeconfig = formatKubeconfig({ cluster: "test", user: "admin", server: "https://127.0.0.1:6443", ...admin });
  writeFileSync(`${directory}/kubeconfig`, kubeconfig, { mode: 0o600 });
  spawnLogged(`${directory}/store.log`, [process.execPath, programOf("store"), `--data-dir=${directory}/store`]);
  spawnLogged(`${directory}/apiserver.log`, [
    ...[process.execPath, programOf("apiserver"), ...serverFlags, ...tokenFlags, "--etcd-servers=http://127.0.0.1:2379"],
    ...[`--advertise-address=${nodeIP}`, "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition"],
  ]);
  const client = await createApiClient(await parseKubeconfig(kubeconfig, { folder: directory, origin: "the test" }));
  await eventually("the api-server", () => client.get(resources.namespaces, { name: "default" }));
  return client;
}
