// What no ordinary pod needs: ways to rights on the node. Source: k8s.io/pod-security-admission policy/check_*.go, level baseline.
import type { corev1 } from "@lenj/proto/k8s";
import {
  badContainers,
  containersOf,
  exceptInUserNamespace,
  nameContainers,
  type PodFacts,
  plural,
  quoted,
  type Rule,
  settersOf,
  sorted,
  type Violation,
} from "./rule.js";

const usualCapabilities = new Set(
  "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT".split(" "),
);
/** Sysctls of the pod alone, by the version from which on they are allowed. */
const safeSysctls: readonly (readonly [from: number, names: string])[] = [
  [
    0,
    "kernel.shm_rmid_forced net.ipv4.ip_local_port_range net.ipv4.tcp_syncookies net.ipv4.ping_group_range net.ipv4.ip_unprivileged_port_start",
  ],
  [27, "net.ipv4.ip_local_reserved_ports"],
  [29, "net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes"],
  [32, "net.ipv4.tcp_rmem net.ipv4.tcp_wmem"],
];
const containerTypes = ["", "container_t", "container_init_t", "container_kvm_t"];
const seccompAnnotation = "seccomp.security.alpha.kubernetes.io/pod";
const appArmorAnnotation = "container.apparmor.security.beta.kubernetes.io/";

export const isKnownProfile = (type: string | undefined): boolean => type === "RuntimeDefault" || type === "Localhost";

export const baselineRules: readonly Rule[] = [
  { id: "appArmorProfile", from: 0, check: checkAppArmor },
  {
    id: "capabilities_baseline",
    from: 0,
    check: ({ spec }) => {
      const unusual = ({ securityContext }: corev1.Container): string[] =>
        (securityContext?.capabilities?.add ?? []).filter((name) => !usualCapabilities.has(name));
      const bad = badContainers(spec, (container) => unusual(container).length > 0);
      if (bad.length === 0) return undefined;
      const names = quoted(sorted(containersOf(spec).flatMap(unusual)));
      return {
        reason: "non-default capabilities",
        detail: `${nameContainers(bad)} must not include ${names} in securityContext.capabilities.add`,
      };
    },
  },
  {
    id: "hostNamespaces",
    from: 0,
    check: ({ spec }) => {
      const shared = (["hostNetwork", "hostPID", "hostIPC"] as const).filter((field) => spec[field] === true);
      return shared.length === 0 ? undefined : { reason: "host namespaces", detail: shared.map((field) => `${field}=true`).join(", ") };
    },
  },
  {
    id: "hostPathVolumes",
    from: 0,
    check: ({ spec }) => {
      const names = (spec.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).map(({ name = "" }) => name);
      return names.length === 0 ? undefined : { reason: "hostPath volumes", detail: `${plural(names.length, "volume")} ${quoted(names)}` };
    },
  },
  {
    id: "hostPorts",
    from: 0,
    check: ({ spec }) => {
      const opened = ({ ports = [] }: corev1.Container): string[] => ports.flatMap(({ hostPort }) => (hostPort ? [String(hostPort)] : []));
      const bad = badContainers(spec, (container) => opened(container).length > 0);
      if (bad.length === 0) return undefined;
      const ports = sorted(containersOf(spec).flatMap(opened));
      const uses = plural(bad.length, "uses", "use");
      return { reason: "hostPort", detail: `${nameContainers(bad)} ${uses} ${plural(ports.length, "hostPort")} ${ports.join(", ")}` };
    },
  },
  { id: "hostProbesAndHostLifecycle", from: 34, check: checkProbeHosts },
  {
    id: "privileged",
    from: 0,
    check: ({ spec }) => {
      const bad = badContainers(spec, ({ securityContext }) => securityContext?.privileged === true);
      if (bad.length === 0) return undefined;
      return { reason: "privileged", detail: `${nameContainers(bad)} must not set securityContext.privileged=true` };
    },
  },
  { id: "procMount", from: 0, until: 35, check: checkProcMount },
  { id: "procMount", from: 35, check: exceptInUserNamespace(checkProcMount) },
  { id: "seLinuxOptions", from: 0, until: 31, check: (pod) => checkSELinux(pod, containerTypes) },
  { id: "seLinuxOptions", from: 31, check: (pod) => checkSELinux(pod, [...containerTypes, "container_engine_t"]) },
  { id: "seccompProfile_baseline", from: 0, until: 19, check: checkSeccompAnnotations },
  {
    id: "seccompProfile_baseline",
    from: 19,
    check: ({ spec }) => unknownSeccompProfiles(spec),
  },
  ...safeSysctls.map(([from], position): Rule => {
    const allowed = new Set(safeSysctls.slice(0, position + 1).flatMap(([, names]) => names.split(" ")));
    const until = safeSysctls[position + 1]?.[0];
    return {
      id: "sysctls",
      from,
      ...(until !== undefined && { until }),
      check: ({ spec }) => {
        const names = (spec.securityContext?.sysctls ?? []).map(({ name = "" }) => name).filter((name) => !allowed.has(name));
        return names.length === 0 ? undefined : { reason: "forbidden sysctls", detail: names.join(", ") };
      },
    };
  }),
  {
    id: "windowsHostProcess",
    from: 0,
    check: ({ spec }) => {
      const setters = settersOf(spec, ({ windowsOptions }) => windowsOptions?.hostProcess === true);
      if (setters === undefined) return undefined;
      return { reason: "hostProcess", detail: `${setters} must not set securityContext.windowsOptions.hostProcess=true` };
    },
  },
];

function checkAppArmor({ spec, annotations }: PodFacts): Violation | undefined {
  const values: string[] = [];
  const setters = settersOf(spec, ({ appArmorProfile }) => {
    if (appArmorProfile === undefined || isKnownProfile(appArmorProfile.type)) return false;
    values.push(appArmorProfile.type ?? "");
    return true;
  });
  const annotated = Object.entries(annotations)
    .filter(([key, value]) => key.startsWith(appArmorAnnotation) && value !== "" && !/^(runtime\/default$|localhost\/)/.test(value))
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  const all = [...sorted(values), ...sorted(annotated)];
  if (all.length === 0) return undefined;
  const who = [...(setters === undefined ? [] : [setters]), ...(annotated.length === 0 ? [] : [plural(annotated.length, "annotation")])];
  return {
    reason: `forbidden AppArmor ${plural(all.length, "profile")}`,
    detail: `${who.join(" and ")} must not set AppArmor profile type to ${quoted(all)}`,
  };
}

function checkProbeHosts({ spec }: PodFacts): Violation | undefined {
  const hostsOf = ({ livenessProbe, readinessProbe, startupProbe, lifecycle }: corev1.Container): string[] =>
    [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop].flatMap((handler) =>
      [handler?.httpGet?.host, handler?.tcpSocket?.host].filter((host): host is string => Boolean(host)),
    );
  const bad = sorted(badContainers(spec, (container) => hostsOf(container).length > 0));
  if (bad.length === 0) return undefined;
  const hosts = sorted(containersOf(spec).flatMap(hostsOf));
  const uses = plural(bad.length, "uses", "use");
  return {
    reason: "probe or lifecycle host",
    detail: `${nameContainers(bad)} ${uses} ${plural(hosts.length, "probe or lifecycle host")} ${quoted(hosts)}`,
  };
}

export function checkProcMount({ spec }: PodFacts): Violation | undefined {
  const typeOf = ({ securityContext }: corev1.Container): string => securityContext?.procMount ?? "Default";
  const bad = badContainers(spec, (container) => typeOf(container) !== "Default");
  if (bad.length === 0) return undefined;
  const types = sorted(containersOf(spec).map(typeOf)).filter((type) => type !== "Default");
  return { reason: "procMount", detail: `${nameContainers(bad)} must not set securityContext.procMount to ${quoted(types)}` };
}

function checkSELinux({ spec }: PodFacts, allowedTypes: readonly string[]): Violation | undefined {
  const types: string[] = [];
  const named = new Set<string>();
  const setters = settersOf(spec, ({ seLinuxOptions }) => {
    const { type = "", user, role } = seLinuxOptions ?? {};
    if (!allowedTypes.includes(type)) types.push(type);
    if (user) named.add("user");
    if (role) named.add("role");
    return !allowedTypes.includes(type) || Boolean(user) || Boolean(role);
  });
  if (setters === undefined) return undefined;
  const bad = sorted(types);
  const problems = [
    ...(bad.length === 0 ? [] : [`${plural(bad.length, "type")} ${quoted(bad)}`]),
    ...["user", "role"].filter((field) => named.has(field)).map((field) => `${field} may not be set`),
  ];
  return { reason: "seLinuxOptions", detail: `${setters} set forbidden securityContext.seLinuxOptions: ${problems.join("; ")}` };
}

function checkSeccompAnnotations({ spec, annotations }: PodFacts): Violation | undefined {
  const keys = [seccompAnnotation, ...containersOf(spec).map(({ name }) => `container.seccomp.security.alpha.kubernetes.io/${name}`)];
  const bad = sorted(
    keys.flatMap((key) => {
      const value = annotations[key];
      const isFine = value === undefined || /^(runtime\/default|docker\/default)$|^localhost\//.test(value);
      return isFine ? [] : [`${key}=${JSON.stringify(value)}`];
    }),
  );
  return bad.length === 0
    ? undefined
    : { reason: "seccompProfile", detail: `forbidden ${plural(bad.length, "annotation")} ${bad.join(", ")}` };
}

export function unknownSeccompProfiles(spec: corev1.PodSpec): Violation | undefined {
  const types: string[] = [];
  const setters = settersOf(spec, ({ seccompProfile }) => {
    if (seccompProfile === undefined || isKnownProfile(seccompProfile.type)) return false;
    types.push(seccompProfile.type ?? "");
    return true;
  });
  if (setters === undefined) return undefined;
  return { reason: "seccompProfile", detail: `${setters} must not set securityContext.seccompProfile.type to ${quoted(sorted(types))}` };
}
