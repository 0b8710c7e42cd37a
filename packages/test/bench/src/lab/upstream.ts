// Upstream's control plane without nodes: the peer of a lab's start, and of an idle lab.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { pollUntil, SystemClock } from "@lenj/base";
import { freeMemberAddress, memberFlags } from "@lenj/base/testing";
import { freePort } from "@lenj/store/testing";
import { ask } from "../api/ask.js";
import { createCredentials } from "../api/credentials.js";
import { Sessions } from "../sessions.js";

export interface UpstreamPrograms {
  /** The directory of kube-apiserver, kube-controller-manager and kube-scheduler. */
  readonly upstream: string;
  readonly etcd: string;
}

const startMsMax = 120_000;
/** The API server is ready, the controllers work, and the scheduler leads. */
const signsOfLife = [
  "/api/v1/namespaces/default/serviceaccounts/default",
  "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler",
];

/** Calls `use` once it works, with the duration of its start after the certificates exist. Empty if there is no upstream. */
export async function withUpstream<T>(
  folder: string,
  { upstream, etcd }: UpstreamPrograms,
  use: (pids: readonly number[], seconds: number) => Promise<T>,
): Promise<T[]> {
  if (upstream === "") return [];
  mkdirSync(folder, { recursive: true });
  const [credentials, member, port] = [await createCredentials(folder), await freeMemberAddress("s"), await freePort()];
  const kubeconfig = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "bench", cluster: { server: `https://127.0.0.1:${port}`, "certificate-authority": credentials.authorityFile } }],
    users: [{ name: "bench", user: { token: credentials.token } }],
    contexts: [{ name: "bench", context: { cluster: "bench", user: "bench" } }],
    "current-context": "bench",
  };
  writeFileSync(`${folder}/kubeconfig`, JSON.stringify(kubeconfig));
  const sessions = new Sessions();
  const start = (name: string, flags: readonly string[]): unknown =>
    sessions.start(name, [`${upstream}/${name}`, ...flags], `${folder}/log`);
  const startedMs = performance.now();
  const until = async (path: string): Promise<void> => {
    const isServed = async (): Promise<boolean> =>
      (await ask({ port, options: { credentials } }, path).catch(() => undefined))?.code === 200;
    if (!(await pollUntil(isServed, { clock: new SystemClock(), timeoutMs: startedMs + startMsMax - performance.now() })))
      throw new Error(`Upstream does not serve ${path}:\n${readFileSync(`${folder}/log`, "utf8").slice(-2_000)}`);
  };
  try {
    sessions.start("etcd", [etcd, ...memberFlags(member, `${folder}/etcd`)], `${folder}/log`);
    start("kube-apiserver", [
      ...[...credentials.serverFlags, ...credentials.tokenFlags, `--token-auth-file=${credentials.tokenFile}`],
      ...[`--etcd-servers=${member.clientURL}`, "--authorization-mode=Node,RBAC", "--advertise-address=127.0.0.1", `--secure-port=${port}`],
    ]);
    await until("/readyz");
    for (const name of ["kube-controller-manager", "kube-scheduler"]) start(name, [`--kubeconfig=${folder}/kubeconfig`, "--secure-port=0"]);
    for (const path of signsOfLife) await until(path);
    return [await use(sessions.pids(), (performance.now() - startedMs) / 1_000)];
  } finally {
    await sessions.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
