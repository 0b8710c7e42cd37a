// `npm run test:faults [TEXT]`: measures the magnitude of each fault from inside a pod, with busybox and the host's curl. It needs a quiet host.
import { existsSync } from "node:fs";
import type { corev1 } from "@lenj/proto/k8s";
import { eventually, Lab } from "./lab.js";

interface Row {
  readonly fault: string;
  readonly unit: string;
  readonly expected: number;
  /** Prints one number. `$PEER` is a pod on the other node, and `$NODE` is that node. */
  readonly script: string;
  /** Default: 15% of the expected value. */
  readonly tolerance?: number;
}

const ping = (count: number, interval: number): string => `ping -q -W 2 -c ${count} -i ${interval} $PEER`;
const roundTrip = { unit: "ms round trip (ping)", script: `${ping(20, 0.05)} | awk -F/ '/round-trip/ { print $4 }'` };
const lossOf = (pinged: string): string => `${pinged} | awk '/received/ { print 100 - 100 * $4 / $1 }'`;
const lost = { unit: "% lost (ping)", script: lossOf(ping(1_500, 0.002)) };
const curl = (path: string, format: string): string => `curl -so /dev/null -w '${format}' http://$PEER/${path}`;
const rate = { unit: "Mbit/s (curl)", script: `${curl("big", "%{speed_download}")} | awk '{ print $1 * 8 / 1e6 }'` };
const failures = (count: number, command: string): string =>
  `for i in $(seq ${count}); do ${command} > /dev/null 2>&1 || echo; done | awk 'END { print 100 * NR / ${count} }'`;
const account = "/var/run/secrets/kubernetes.io/serviceaccount";
const api = (path: string): string =>
  `curl -sf --cacert ${account}/ca.crt --oauth2-bearer $(cat ${account}/token) "https://$KUBERNETES_SERVICE_HOST/api/v1/namespaces/default/${path}"`;
const apiRead = api("configmaps/data");
const apiWrite = `${apiRead} -X PATCH -H content-type:application/merge-patch+json -d '{"data":{"n":"'$$-$i'"}}'`;
const timed = "-o /dev/null -w '%{time_total}'";
const secondsUntil = (command: string): string => `time -f %e sh -c "until ${command} > /dev/null 2>&1; do sleep 0.1; done" 2>&1`;
const inCgroup = (script: string): string => `cd /sys/fs/cgroup; exec 2>&-; ${script}`;
const cpuSeconds = "$(awk '/^usage_usec/ { print $2 / 1e6 }' cpu.stat; awk '{ print $1 / 1e9 }' cpuacct/cpuacct.usage)";
const busyTicks = "$(awk '/^cpu / { print $2 + $3 + $4 }' /proc/stat)";
const creationTime = `${api("configmaps?dryRun=All")} -H content-type:application/json -d '{"metadata":{"name":"new"}}' | grep -o '20[0-9-]*T[0-9:]*' | head -n 1`;
/** `command` prints another clock's time in `format`. */
const secondsBehind = (command: string, format: string): string =>
  `echo $(( $(date -u -D '${format}' -d "$(${command})" +%s) - $(date +%s) ))`;

const rows: readonly Row[] = [
  { fault: "delay pod/a 50ms", expected: 100, ...roundTrip },
  { fault: "delay node-1 50ms", expected: 100, ...roundTrip },
  { fault: "loss pod/a 30% --direction in", expected: 30, ...lost },
  { fault: "loss node-1 30%", expected: 51, ...lost },
  { fault: "partition pod/a", expected: 100, unit: lost.unit, script: lossOf(ping(10, 0.01)), tolerance: 0 },
  { fault: "partition node-1 node-2", expected: 100, unit: lost.unit, script: lossOf(ping(10, 0.01)), tolerance: 0 },
  { fault: "bandwidth pod/a 8mbit", expected: 8, ...rate },
  { fault: "bandwidth node-1 8mbit", expected: 8, ...rate },
  { fault: "pause pod/b --for 5s", expected: 5, unit: "s to respond (curl)", script: curl("small", "%{time_total}") },
  {
    fault: "http-fault pod/a --port 80 --latency 500ms",
    expected: 0.5,
    unit: "s to respond (curl)",
    script: curl("small", "%{time_total}"),
  },
  {
    fault: "dns-fault pod/a",
    expected: 100,
    unit: "% failed (nslookup)",
    script: failures(10, "nslookup kubernetes.default.svc.cluster.local."),
    tolerance: 0,
  },
  {
    fault: "io-fault pod/a --latency 100ms --methods write",
    expected: 2,
    unit: "s for 20 writes (dd)",
    script: "time -f %e dd if=/dev/zero of=/data/file count=20 status=none 2>&1",
  },
  {
    fault: "io-fault pod/a --error full --methods write --percent 50%",
    expected: 50,
    unit: "% failed (dd)",
    script: failures(600, "dd if=/dev/zero of=/data/file count=1"),
  },
  {
    fault: "stress pod/a --cpu 1 --load 50%",
    expected: 0.5,
    unit: "CPUs (cgroup)",
    script: inCgroup(`before=${cpuSeconds}; sleep 4; echo $before ${cpuSeconds} | awk '{ print ($2 - $1) / 4 }'`),
  },
  {
    fault: "stress pod/a --memory 256Mi",
    expected: 256,
    unit: "MiB (cgroup)",
    script: inCgroup("cat memory.current memory/memory.usage_in_bytes | awk '{ print $1 / 1048576 }'"),
  },
  {
    fault: "clock-skew pod/a -90s",
    expected: 90,
    unit: "s behind a server (date)",
    script: secondsBehind(curl("small", "%header{date}"), "%a, %d %b %Y %T"),
    tolerance: 1,
  },
  {
    fault: "stress node-1 --cpu 2",
    expected: 2,
    unit: "CPUs (/proc/stat)",
    script: `before=${busyTicks}; sleep 4; echo $before ${busyTicks} | awk '{ print ($2 - $1) / 400 }'`,
  },
  { fault: "api-error serviceaccount/default --percent 50%", expected: 50, unit: "% failed (curl)", script: failures(400, apiRead) },
  { fault: "throttle serviceaccount/default --percent 50%", expected: 50, unit: "% failed (curl)", script: failures(400, apiRead) },
  { fault: "lost-response serviceaccount/default --percent 50%", expected: 50, unit: "% failed (curl)", script: failures(400, apiWrite) },
  {
    fault: "stale-read serviceaccount/default",
    expected: 100,
    unit: "% stale (curl)",
    script: failures(10, `{ ${apiWrite} && ${apiRead} | grep -F $$-$i; }`),
    tolerance: 0,
  },
  {
    fault: "broken-watch serviceaccount/default",
    expected: 2,
    unit: "s of a watch (curl)",
    script: `${api("configmaps?watch=true&timeoutSeconds=4")} ${timed}`,
  },
  {
    fault: "io-fault store-1 --latency 500ms",
    expected: 0.5,
    unit: "s for the fastest of 5 writes (curl)",
    script: `for i in $(seq 5); do ${apiWrite} ${timed}; echo; done | sort -n`,
  },
  {
    fault: "clock-skew apiserver-1 90s",
    expected: 90,
    unit: "s behind the API server (date)",
    script: `until ${apiRead} > /dev/null; do sleep 0.1; done; ${secondsBehind(creationTime, "%Y-%m-%dT%T")}`,
    tolerance: 1,
  },
  { fault: "kill pod/b --for 10s", expected: 10, unit: "s down (curl)", script: secondsUntil(curl("small", "")) },
  { fault: "power-off node-2 --for 10s", expected: 10, unit: "s down (ping)", script: secondsUntil("ping -c 1 -W 1 $NODE") },
];

function podOf(name: string, nodeName: string): string {
  const paths = ["/usr", "/lib", "/lib64"].filter(existsSync);
  const volumeMounts = [...paths, "/busybox", "/data"].map((mountPath, at) => ({ name: `v${at}`, mountPath }));
  const sources = [...[...paths, "/bin/busybox"].map((path) => ({ hostPath: { path } })), { emptyDir: {} }];
  const script = "cd /data; head -c 4000000 /dev/zero > big; echo > small; exec httpd -f";
  const containers = [{ name, image: "lenj.local/web:1", command: ["/busybox", "sh", "-c", script], volumeMounts }];
  const volumes = sources.map((source, at) => ({ name: `v${at}`, ...source }));
  return JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { nodeName, containers, volumes } });
}

const say = (text: string): boolean => process.stdout.write(`${text}\n`);
Object.assign(process.env, { LENJ_EGRESS: "off", LENJ_PULL_THROUGH: "off" });
const lab = await Lab.own("--compact", "--nodes", "2");
try {
  await lab.must(["create", "rolebinding", "edit", "--clusterrole=edit", "--serviceaccount=default:default"]);
  await lab.must(["create", "configmap", "data"]);
  await eventually("the pods", () => Promise.all([lab.apply(podOf("a", "node-1")), lab.apply(podOf("b", "node-2"))]));
  await lab.must(["wait", "--for=condition=Ready", "--timeout=100s", "pods", "--all"]);
  const { podIP, hostIP } = (await lab.get<corev1.Pod>("pod", "b")).status ?? {};
  const measure = async (script: string): Promise<number> =>
    Number.parseFloat((await lab.kubectl(["exec", "a", "--", "/busybox", "sh", "-c", `PEER=${podIP} NODE=${hostIP}; ${script}`])).stdout);
  say("| Fault | Unit | Without | Expected | Measured |\n| --- | --- | --- | --- | --- |");
  for (const { fault, unit, expected, script, tolerance = 0.15 * expected } of rows.filter((row) =>
    row.fault.includes(process.argv[2] ?? ""),
  )) {
    const without = await measure(script);
    await lab.mustLenj(...fault.split(" "));
    const measured = await measure(script);
    await lab.mustLenj("clear", "--all");
    const isRight = Math.abs(measured - expected) <= tolerance && Math.abs(without - expected) > tolerance;
    if (!isRight) process.exitCode = 1;
    say(`| ${fault} | ${unit} | ${without.toPrecision(3)} | ${expected} | ${measured.toPrecision(3)}${isRight ? "" : ": WRONG"} |`);
  }
} finally {
  await lab.down();
}
