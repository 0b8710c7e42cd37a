// What a kubelet gives a container: images, environment, volumes, identity and resources.
import { type Fields, type Operation, patch, post, remove } from "../scenario.js";
import type { Dice } from "./dice.js";
import { changeImage, container, core, createPod, exit, images, logs, oneShot, onNodes, podPath, run, touch } from "./scripted-pods.js";

const configMap = post(`${core}/configmaps`, {
  metadata: { name: "c" },
  data: { KEY: "one", "a.b-c": "$(KEY)", "1st": "" },
  binaryData: { BIN: "Ymlu" },
});
const secret = post(`${core}/secrets`, { metadata: { name: "s" }, stringData: { KEY: "hidden", LINES: "a\nb\n" } });
const mounted = (source: Fields, mount: Fields = {}): [Fields, Fields] => [
  { volumeMounts: [{ name: "v", mountPath: "/v", ...mount }] },
  { volumes: [{ name: "v", ...source }] },
];
const some = <T>(dice: Dice, count: number, ...choices: T[]): T[] => choices.filter(() => dice.chance(count / choices.length));

/** Runs a container to its end, and reads its log. */
const report = (one: Fields, spec: Fields = {}, metadata: Fields = {}): Operation[] => [
  createPod({ restartPolicy: "Never", containers: [one], ...spec }, metadata),
  { until: "(Succeeded|Failed) .*PodReadyToStartContainers=False|FailedCreatePodSandBox|app=CreateContainer" },
  logs("app"),
];

export const missingObjects = onNodes(2, (dice) => {
  const optional = dice.some({ optional: true }, 0.2);
  const key = dice.pick("KEY", "KEY", "absent");
  const items = [{ key, path: "file" }];
  const [fields, spec = {}] = dice.pick<Fields[]>(
    [{ env: [{ name: "A", valueFrom: { configMapKeyRef: { name: "c", key, ...optional } } }] }],
    [{ env: [{ name: "A", valueFrom: { secretKeyRef: { name: "s", key, ...optional } } }] }],
    [{ envFrom: [{ configMapRef: { name: "c", ...optional } }, { secretRef: { name: "s" } }] }],
    mounted({ configMap: { name: "c", items, ...optional } }),
    mounted({ secret: { secretName: "s", items, ...optional } }),
    mounted({ projected: { sources: [{ configMap: { name: "c", items, ...optional } }, { secret: { name: "s" } }] } }),
    mounted({ hostPath: { path: "/absent", type: dice.pick("Directory", "File", "Socket") } }),
    mounted({ emptyDir: {} }, { subPathExpr: "$(ABSENT)" }),
    [{ securityContext: { runAsNonRoot: true, ...dice.some({ runAsUser: 0 }, 0.5) } }],
    [{}, { imagePullSecrets: [{ name: "absent" }] }],
  );
  const create = createPod({ containers: [container("app", fields)], ...spec });
  const isRepairable = key === "KEY" && JSON.stringify(create).includes('"c"');
  if (isRepairable && dice.chance(0.5)) return { setup: [secret], operations: [create, configMap, { until: "app=running" }] };
  return { setup: dice.pick([], [configMap, secret]), operations: [create, logs("app"), run("app", "true"), remove(podPath)] };
});

export const imagePulls = onNodes(1.5, (dice) => {
  const [image, imagePullPolicy, until] = dice.pick(
    ["lenj.local/web:absent", "IfNotPresent", "ImagePullBackOff"],
    ["lenj.local/absent", "Always", "ImagePullBackOff"],
    ["lenj.local/web:absent", "Never", "=ErrImageNeverPull"],
    ["lenj.local/Web:1", "IfNotPresent", "InvalidImageName"],
    ["lenj.local/web::1", "IfNotPresent", "InvalidImageName"],
    [images[1], "Always", "running"],
  );
  const list = dice.pick("containers", "containers", "initContainers");
  const create = createPod({ containers: [container("other")], [list]: [container("app", { image, imagePullPolicy })] });
  const end = dice.pick<Operation[]>([remove(podPath)], [changeImage(list, "app", images[0]), { until: "app=running" }]);
  return { setup: [], operations: [create, { until }, logs("app"), ...end] };
});

export const environments = onNodes(2, (dice) => {
  const field = (fieldPath: string): Fields => ({ valueFrom: { fieldRef: { fieldPath } } });
  const resource = dice.pick("limits.cpu", "requests.cpu", "limits.memory", "requests.memory", "requests.ephemeral-storage");
  const values = (): Fields =>
    dice.pick<Fields>(
      { value: dice.pick("$(A)-$(B)", "$$(A)", "$$$(A)", "$(", "$()", "$(KEY)", "$(WEB_SERVICE_PORT)", "$(VERSION)", "a b", "") },
      { value: dice.pick("$(A)$(C)", "$A", "$(A$(B))", "x") },
      field(
        dice.pick("metadata.name", "metadata.labels['app']", "metadata.annotations['absent']", "spec.nodeName", "spec.serviceAccountName"),
      ),
      field(dice.pick("status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs", "metadata.uid")),
      {
        valueFrom: {
          resourceFieldRef: { resource, divisor: resource.endsWith("cpu") ? dice.pick("1", "1m") : dice.pick("1", "1Mi", "1G") },
        },
      },
      { valueFrom: { configMapKeyRef: { name: "c", key: dice.pick("KEY", "a.b-c", "BIN"), optional: true } } },
      { valueFrom: { secretKeyRef: { name: "s", key: dice.pick("KEY", "LINES") } } },
    );
  const env = Array.from({ length: 8 }, () => ({
    name: dice.pick("A", "B", "C", "D", "KEY", "HOME", "HOSTNAME", "x y", "WEB_PORT"),
    ...values(),
  }));
  const envFrom = some<Fields>(dice, 1, { configMapRef: { name: "c" }, ...dice.some({ prefix: "P_" }) }, { secretRef: { name: "s" } });
  const resources = { limits: { cpu: "1500m", memory: "100M" }, requests: { cpu: "1m", memory: "10M" } };
  const script = "tr '\\0' '\\n' < /proc/$$$$/environ | sort; printf '%s\\n' \"$@\"; pwd";
  const fields = { env, envFrom, resources, args: ["zero", "$(A)", "$$(B)", "$(ABSENT)"], ...dice.some({ workingDir: "/new/dir" }) };
  const ports = [{ name: "a-b", port: 80 }, ...some(dice, 0.5, { name: "u", port: 53, protocol: "UDP" })];
  const service = post(`${core}/services`, { metadata: { name: "web" }, spec: { ports } });
  return {
    setup: [service, configMap, secret],
    // The kubelet must know the Service first.
    operations: [
      { waitMs: 0 },
      ...report(oneShot("app", script, fields), dice.some({ enableServiceLinks: false }), { labels: { app: "x" } }),
    ],
  };
});

export const podVolumes = onNodes(3, (dice) => {
  const modes = dice.some({ defaultMode: dice.pick(0o400, 0o755, 0o640) }, 0.5);
  const items = dice.some({ items: [{ key: "KEY", path: dice.pick("KEY", "deep/er/KEY"), ...dice.some({ mode: 0o600 }) }] }, 0.5);
  const labels = { items: [{ path: "KEY", fieldRef: { fieldPath: "metadata.labels" } }] };
  const sources = [{ configMap: { name: "c", ...items } }, { serviceAccountToken: { path: "token" } }];
  const source = dice.pick<Fields>(
    { configMap: { name: "c", ...modes, ...items } },
    { secret: { secretName: "s", ...modes, ...items } },
    { downwardAPI: { ...labels, ...modes } },
    { projected: { sources, ...modes } },
    { emptyDir: dice.some({ medium: "Memory", sizeLimit: "10Mi" }, 0.5) },
  );
  const [fields, spec] = mounted(source, dice.some({ readOnly: true, subPath: dice.pick("KEY", "deep", "new/dir") }));
  const securityContext = dice.some({ fsGroup: 2000, runAsUser: 1000 }, 0.5);
  const list = "find /v -printf '%p %y %m %U:%G\\n' | sed 's/[.][.]2[0-9_]*[.][0-9]*/..stamp/' | sort; touch /v/new; cat /v/KEY /v";
  const show = run("app", `exec 2>&1; ${list}; grep ' /v ' /proc/mounts | cut -d' ' -f4 | cut -d, -f1`);
  const change = dice.pick<Operation[]>(
    [],
    [
      patch(`${core}/configmaps/c`, { data: { KEY: "two", NEW: "x", "1st": null } }),
      patch(`${core}/secrets/s`, { stringData: { KEY: "two" } }),
    ],
    [remove(`${core}/configmaps/c`), remove(`${core}/secrets/s`)],
  );
  const relabel = patch(podPath, { metadata: { labels: { b: "q" } } });
  const create = createPod({ containers: [container("app", fields)], securityContext, ...spec }, { labels: { a: "b" } });
  return { setup: [configMap, secret], operations: [create, show, ...(change.length === 0 ? [] : [...change, relabel, show])] };
});

export const securityContexts = onNodes(3, (dice) => {
  const capabilities = dice.some(
    { add: dice.pick(["NET_ADMIN"], ["SYS_TIME", "chown"], ["CAP_NET_ADMIN"]), drop: dice.pick(["ALL"], ["NET_RAW"]) },
    0.6,
  );
  const seccompProfile = { type: dice.pick("RuntimeDefault", "Unconfined") };
  const own = dice.some({
    capabilities,
    runAsUser: dice.pick(0, 1001),
    runAsGroup: 3001,
    readOnlyRootFilesystem: true,
    allowPrivilegeEscalation: false,
    seccompProfile,
  });
  const sysctls = [{ name: dice.pick("net.ipv4.ip_unprivileged_port_start", "net/ipv4/ip_unprivileged_port_start"), value: "80" }];
  const securityContext = dice.some({
    runAsUser: 1000,
    runAsGroup: 3000,
    fsGroup: 2000,
    supplementalGroups: [5, 4],
    seccompProfile,
    sysctls,
  });
  const script = [
    "exec 2>&1; grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp:|Umask|SigIgn|SigBlk)' /proc/self/status",
    "echo $HOME; test $$$$ = 1 && echo first; touch /file /tmp/file; grep -x 80 /proc/sys/net/ipv4/ip_unprivileged_port_start",
    "cut -d' ' -f2,4 /proc/mounts | cut -d, -f1 | grep -v /sys/fs/cgroup | sort",
    "stat -c '%n %F %a %u:%g' /dev/* /etc/hosts /etc/hostname /etc/resolv.conf | grep -v /dev/core; df -k --output=size /dev/shm /dev",
  ].join("; ");
  return {
    setup: [],
    operations: report(oneShot("app", script, { securityContext: own }), {
      securityContext,
      ...dice.some({ shareProcessNamespace: true }),
    }),
  };
});

export const podNames = onNodes(1.5, (dice) => {
  const dnsConfig = {
    nameservers: ["10.96.0.99"],
    ...dice.some({ searches: ["a.test", "svc.cluster.local"], options: [{ name: "ndots", value: "2" }] }, 0.6),
  };
  const hostAliases = [{ ip: "192.0.2.1", hostnames: ["a.test", "b.test"] }];
  const spec = dice.some({ hostname: "h", subdomain: "sub", setHostnameAsFQDN: true, hostAliases, dnsConfig }, 0.5);
  const network = dice.pick<Fields>({}, {}, { dnsPolicy: "None", dnsConfig }, { hostNetwork: true, dnsPolicy: "ClusterFirstWithHostNet" });
  const script = "hostname; echo $HOSTNAME; cat /etc/hostname /etc/hosts /etc/resolv.conf";
  return { setup: [], operations: report(oneShot("app", script), { ...spec, ...network }) };
});

export const resizes = onNodes(2, (dice) => {
  // Upstream refuses to lower a memory limit until it has measured the container.
  let memoryMiB = 64;
  const size = (): Fields => ({
    requests: { cpu: dice.pick("1m", "10m", "20m"), memory: dice.pick("10Mi", "20M") },
    limits: { cpu: dice.pick("200m", "300m"), memory: `${(memoryMiB += dice.pick(0, 32))}Mi` },
  });
  const resizePolicy = [{ resourceName: dice.pick("cpu", "memory"), restartPolicy: "RestartContainer" }];
  const list = dice.pick("containers", "containers", "initContainers");
  const app = container("app", {
    resources: size(),
    ...dice.some({ resizePolicy }, 0.4),
    ...(list === "initContainers" && { restartPolicy: "Always" }),
  });
  const resize = (resources: Fields): Operation =>
    patch(`${podPath}/resize`, { spec: { [list]: [{ name: "app", resources }] } }, "strategic");
  const moves = dice.moves(
    2,
    () => resize(size()),
    () => resize(size()),
    () => resize({ requests: { cpu: "500" }, limits: { cpu: "500" } }),
    () => exit("app", 1),
  );
  const limits = run(
    "app",
    "cd /sys/fs/cgroup; cat cpu.max memory.max cpu/cpu.cfs_quota_us cpu/cpu.shares memory/memory.limit_in_bytes 2>/dev/null",
  );
  return { setup: [], operations: [createPod({ containers: [container("other")], [list]: [app] }), ...moves, limits, remove(podPath)] };
});

export const nodeAdmission = onNodes(1.5, (dice) => {
  const requests = dice.pick({ cpu: "500" }, { "example.com/absent": "1" }, { "hugepages-1Gi": "1Gi", memory: "10Mi" });
  const spec = dice.pick<Fields>(
    { containers: [container("app", { resources: { requests, limits: requests } })] },
    { nodeSelector: { absent: "x" } },
    { os: { name: "windows" } },
    { securityContext: { sysctls: [{ name: dice.pick("kernel.msgmax", "vm.swappiness", "net.core.somaxconn"), value: "1024" }] } },
    { hostname: "h".repeat(50), subdomain: "sub", setHostnameAsFQDN: true },
  );
  const create = createPod({ nodeName: "node-1", containers: [container("app")], ...spec });
  return { setup: [], operations: [create, { until: "Failed|Running" }, logs("app"), touch("1"), remove(podPath)] };
});

export const podLogs = onNodes(1, (dice) => {
  const script = dice.pick(
    "seq 5",
    "printf 'a\\n\\nb\\r\\nend'",
    "seq 3 >&2",
    "seq 200; exit 1",
    "printf %20000s | tr ' ' x; echo; echo y; exit 1",
    ":",
  );
  const query = (): string =>
    some(
      dice,
      2,
      `tailLines=${dice.pick(0, 1, 3)}`,
      `limitBytes=${dice.pick(1, 5)}`,
      "sinceSeconds=1000",
      "follow=true",
      "previous=true",
    ).join("&");
  const fields = dice.some({ terminationMessagePolicy: "FallbackToLogsOnError", tty: true, stdin: true }, 0.5);
  return {
    setup: [],
    operations: [...report(oneShot("app", script, fields)), ...dice.moves(5, () => logs("app", query())), run("app", "true")],
  };
});

export const storageLimits = onNodes(0.5, (dice) => {
  const [mount, spec] = mounted({ emptyDir: { sizeLimit: "1Mi" } });
  const [fields, path] = dice.pick([mount, "/v"], [{ ...mount, resources: { limits: { "ephemeral-storage": "1Mi" } } }, "/tmp"]);
  const create = createPod({ containers: [container("app", fields, { term: dice.pick("fail", "ignore") })], ...spec });
  return { setup: [], operations: [create, run("app", `head -c 3000000 /dev/zero > ${path}/file`), { until: "Failed" }] };
});

export const environmentFiles = onNodes(0.7, (dice) => {
  const [mount, spec] = mounted({ emptyDir: {} });
  const content = dice.pick("A='one'", "# note\nB='x'\nA='one\ntwo' # note", "A=bare", "A=''", " A = 'one'", "B='x'");
  const write = oneShot("write", 'echo "$CONTENT" > /v/env', { ...mount, env: [{ name: "CONTENT", value: content }] });
  const fileKeyRef = { volumeName: "v", path: dice.pick("env", "env", "absent"), key: "A", ...dice.some({ optional: true }) };
  const read = oneShot("app", "printenv A", { env: [{ name: "A", valueFrom: { fileKeyRef } }] });
  return { setup: [], operations: report(read, { initContainers: [write], ...spec }) };
});

export const podResources = onNodes(1, (dice) => {
  const amounts = (memory: string): Fields =>
    dice.some({ requests: dice.some({ cpu: "10m", memory: "10Mi" }, 0.7), limits: dice.some({ cpu: "500m", memory }, 0.7) }, 0.7);
  const env = ["limits.cpu", "limits.memory", "requests.cpu"].map((resource, index) => ({
    name: `R${index}`,
    valueFrom: { resourceFieldRef: { resource, divisor: resource.endsWith("cpu") ? "1m" : "1Mi" } },
  }));
  const files = "cpu.max cpu.weight memory.max cpu/cpu.cfs_quota_us cpu/cpu.shares memory/memory.limit_in_bytes";
  const script = `echo $R2; test $R0 -le 500 && echo $R0; test $R1 -le 100 && echo $R1; cd /sys/fs/cgroup; cat ${files} 2>/dev/null; :`;
  const resources = { requests: { cpu: "20m", memory: "20Mi" }, limits: { cpu: "500m", memory: "100Mi" } };
  return { setup: [], operations: report(oneShot("app", script, { env, resources: amounts("50Mi") }), dice.some({ resources }, 0.6)) };
});
