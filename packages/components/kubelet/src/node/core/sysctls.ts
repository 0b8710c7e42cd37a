// Which kernel settings a pod may set for itself. Upstream: pkg/kubelet/sysctl.
import type { corev1 } from "@lenj/proto/k8s";

/** Settings that reach no further than the pod, on every kernel that this kubelet runs on. */
const safe: readonly string[] = [
  "kernel.shm_rmid_forced",
  "net.ipv4.ip_local_port_range",
  "net.ipv4.tcp_syncookies",
  "net.ipv4.ping_group_range",
  "net.ipv4.ip_unprivileged_port_start",
  "net.ipv4.ip_local_reserved_ports",
  "net.ipv4.tcp_keepalive_time",
  "net.ipv4.tcp_fin_timeout",
  "net.ipv4.tcp_keepalive_intvl",
  "net.ipv4.tcp_keepalive_probes",
  "net.ipv4.tcp_rmem",
  "net.ipv4.tcp_wmem",
];

const lettersMax = 253;
const pattern = /^(?:[a-z0-9](?:[-_a-z0-9]*[a-z0-9])?[./])*(?:[a-z0-9][-_a-z0-9]*)?[a-z0-9*]$/;

/** Why `--allowed-unsafe-sysctls` cannot hold `name`, a setting or the beginning of some with a * at its end. */
export function sysctlPatternProblem(name: string): string | undefined {
  if (name.length > lettersMax || !pattern.test(name))
    return `sysctl ${JSON.stringify(name)} must have at most ${lettersMax} characters and match regex ${pattern.source}`;
  const prefix = dotted(name).replace(/\*$/, "");
  return namespaceOf(prefix) === undefined ? `the sysctls ${JSON.stringify(prefix)} are not known to be namespaced` : undefined;
}

/** Why the pod may not set what it wants to set; undefined: it may. */
export function forbiddenSysctl(pod: corev1.Pod, allowedUnsafe: readonly string[]): string | undefined {
  const allowed = [...safe, ...allowedUnsafe.map(dotted)];
  for (const sysctl of pod.spec?.securityContext?.sysctls ?? []) {
    const name = dotted(sysctl.name);
    const rule = allowed.find((entry) => (entry.endsWith("*") ? name.startsWith(entry.slice(0, -1)) : name === entry));
    if (rule === undefined) return `forbidden sysctl: ${JSON.stringify(name)} not allowlisted`;
    const namespace = namespaceOf(name);
    const shared = namespace === "Net" ? pod.spec?.hostNetwork === true : namespace === "IPC" && pod.spec?.hostIPC === true;
    if (shared) return `forbidden sysctl: ${JSON.stringify(name)} not allowed with host ${namespace} enabled`;
  }
  return undefined;
}

/** The kernel namespace that isolates the sysctl, or undefined if it applies to the whole host. */
function namespaceOf(name: string): "IPC" | "Net" | undefined {
  if (name.startsWith("net.")) return "Net";
  if (name.startsWith("fs.mqueue.")) return "IPC";
  return /^kernel\.(?:sem|shm|shmall|shmmax|shmmni|shm_rmid_forced|msg|msgmax|msgmnb|msgmni)$/.test(name) ? "IPC" : undefined;
}

/** "net/ipv4/conf/eth0.1/x" as "net.ipv4.conf.eth0/1.x": whichever of the two separators comes first is the separator. */
export function dotted(name: string): string {
  const first = /[./]/.exec(name)?.[0];
  return first === "/" ? name.replace(/[./]/g, (letter) => (letter === "/" ? "." : "/")) : name;
}
