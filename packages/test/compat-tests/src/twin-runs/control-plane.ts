// Starts upstream's control plane or Lenj's, on loopback and with the same flags.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { programOf } from "@lenj/base/programs";
import { freeMemberAddress, memberFlags } from "@lenj/base/testing";
import { formatKubeconfig } from "@lenj/client";
import { createAuthority } from "@lenj/component-base/pki";
import { writeTestCredentials } from "@lenj/component-base/testing";
import { freePort } from "@lenj/store/testing";
import { Processes } from "../api-differential/servers.js";
import { auditPolicy } from "./audit-log.js";
import { Cluster, type ClusterAccess } from "./cluster.js";
import { play } from "./play.js";
import type { Mode } from "./scenario.js";
import type { Implementation, Stage } from "./stage.js";

/** The command of each component, with the flags that only this implementation needs. */
type Commands = Readonly<Record<"store" | "apiserver" | "controller-manager" | "scheduler", readonly string[]>>;

/** Every round reads the metrics, and these would be most of them. */
const largeMetrics = [
  ...["plugin_execution", "framework_extension_point", "queueing_hint_execution", "event_handling"].map(
    (name) => `scheduler_${name}_duration_seconds`,
  ),
  ...["request_duration_seconds", "rate_limiter_duration_seconds", "request_size_bytes", "response_size_bytes"].map(
    (name) => `rest_client_${name}`,
  ),
  "workqueue_queue_duration_seconds",
  "kubernetes_feature_enabled",
];

export function releaseOf(directory: string): string {
  const output = execFileSync(join(directory, "kube-apiserver"), ["--version"], { encoding: "utf8" });
  return /\d+\.\d+/.exec(output)?.[0] ?? output;
}

export async function startControlPlane({ release, upstream }: Implementation, mode: Mode): Promise<Stage> {
  const processes = new Processes();
  try {
    const commands = upstream === undefined ? lenjCommands(release) : upstreamCommands(upstream, processes.directory);
    const cluster = await Cluster.open(await startProcesses(processes, commands, mode), mode);
    return {
      play: (scenario, namespace) => play(scenario, cluster, namespace),
      close: () => (cluster.close(), processes.close()),
    };
  } catch (error) {
    await processes.close();
    throw error;
  }
}

function upstreamCommands(directory: string, scratch: string): Commands {
  // The default rate limits would make a scenario wait for the requests of the others.
  const client = [
    "--kube-api-qps=1000",
    "--kube-api-burst=1000",
    "--authorization-always-allow-paths=/metrics,/readyz",
    `--disabled-metrics=${largeMetrics}`,
  ];
  return {
    store: [join(directory, "etcd"), "--unsafe-no-fsync"],
    // It then spends less time on garbage collection.
    apiserver: ["env", "GOGC=300", join(directory, "kube-apiserver"), "--allow-privileged", "--endpoint-reconciler-type=none"],
    "controller-manager": [join(directory, "kube-controller-manager"), ...client, `--flex-volume-plugin-dir=${scratch}/flex`],
    scheduler: [join(directory, "kube-scheduler"), ...client],
  };
}

function lenjCommands(release: string): Commands {
  const component = (name: "apiserver" | "controller-manager" | "scheduler"): string[] => [
    process.execPath,
    programOf(name),
    `--emulated-version=${release}`,
  ];
  return {
    store: [process.execPath, programOf("store")],
    apiserver: component("apiserver"),
    "controller-manager": component("controller-manager"),
    scheduler: component("scheduler"),
  };
}

async function startProcesses(processes: Processes, commands: Commands, mode: Mode): Promise<ClusterAccess> {
  const write = (name: string, content: string): string => {
    writeFileSync(join(processes.directory, name), content, { mode: 0o600 });
    return join(processes.directory, name);
  };
  const { admin, serverFlags, tokenFlags } = await writeTestCredentials(processes.directory);
  const member = await freeMemberAddress("default");
  await processes.spawn("store", [...commands.store, ...memberFlags(member, join(processes.directory, "store"))]);
  const port = await freePort();
  const kubeconfig = write(
    "kubeconfig",
    formatKubeconfig({ cluster: "twin", user: "admin", server: `https://127.0.0.1:${port}`, ...admin }),
  );
  const auditLog = join(processes.directory, "audit.log");
  const audit = [
    `--audit-policy-file=${write("audit.json", JSON.stringify(auditPolicy))}`,
    `--audit-log-path=${auditLog}`,
    "--audit-log-maxsize=100000",
  ];
  const flags = [
    ...serverFlags,
    ...tokenFlags,
    `--etcd-servers=${member.clientURL}`,
    "--authorization-mode=Node,RBAC",
    "--advertise-address=127.0.0.1",
  ];
  await processes.startAPIServer("apiserver", [...commands.apiserver, ...flags, ...(mode === "api" ? audit : [])], port, admin);
  if (mode === "api") return { kubeconfig, auditLog };

  const signer = await createAuthority({ commonName: "twin-signer", validDays: 1, nowMs: Date.now() });
  const client = [
    `--kubeconfig=${kubeconfig}`,
    "--leader-elect=false",
    ...serverFlags.filter((flag) => /^--(bind-address|tls-)/.test(flag)),
  ];
  const [schedulerPort, managerPort] = [await freePort(), await freePort()];
  await processes.spawn("scheduler", [...commands.scheduler, ...client, `--secure-port=${schedulerPort}`]);
  await processes.spawn("controller-manager", [
    ...commands["controller-manager"],
    ...client,
    `--secure-port=${managerPort}`,
    "--use-service-account-credentials",
    ...[`--root-ca-file=${processes.directory}/ca.crt`, `--service-account-private-key-file=${processes.directory}/accounts.key`],
    ...[`--cluster-signing-cert-file=${write("signer.crt", signer.cert)}`, `--cluster-signing-key-file=${write("signer.key", signer.key)}`],
    // No kubelet sends heartbeats.
    ...["--node-monitor-grace-period=24h", "--node-startup-grace-period=24h", "--node-monitor-period=500ms"],
  ]);
  return {
    kubeconfig,
    servers: { controllerManager: `https://127.0.0.1:${managerPort}`, scheduler: `https://127.0.0.1:${schedulerPort}` },
  };
}
