// Source: kubernetes.io, "Pod Lifecycle", "Volumes" and "Define a Command and Arguments for a Container"; the comments in examples/.
import { Pipe } from "@lenj/shell/pipe";
import { PodLab } from "../testing/pod-lab.js";

let lab: PodLab;
beforeAll(async () => {
  lab = await PodLab.start();
});
afterEach(() => lab.run("kubectl delete daemonsets,deployments,statefulsets,hpa,pods --all --grace-period=1"));
afterAll(() => lab.virtual.close());

const sh = (script: string) => ({ command: ["sh", "-c", script] });
const once = { restartPolicy: "Never" };
const untilStatus = (pod: string, expected: string | RegExp) =>
  lab.until(() => lab.field(`pod ${pod}`, ".status.containerStatuses[0]"), expected);
const untilLog = (pod: string, expected: string | RegExp) => lab.until(() => lab.run(`kubectl logs ${pod}`), expected);
const untilEvent = (expected: string | RegExp) => lab.until(() => lab.field("events", ".items[*].message"), expected);

describe("containers", () => {
  it("get expanded arguments, and report their exit code and termination message", async () => {
    await lab.createPod("a", { args: ["echo", "$(WHO)"], env: [{ name: "WHO", value: "world" }] }, once);
    await lab.createPod("b", sh("printf why > /dev/termination-log; exit 3"), once);
    await lab.createPod("c", { ...sh("echo last; exit 1"), terminationMessagePolicy: "FallbackToLogsOnError" }, once);
    await lab.createPod("d", { command: ["absent"] }, once);
    await untilLog("a", /^world$/);
    await untilStatus("b", /"exitCode":3.*"message":"why"/);
    await untilStatus("c", '"message":"last');
    await untilStatus("d", /"exitCode":128.*executable file not found in \$PATH/);
  });

  it("run hooks, and are killed after the grace period unless they handle SIGTERM", async () => {
    const lifecycle = { postStart: { exec: sh("echo started > /tmp/hook") }, preStop: { httpGet: { path: "/drain", port: 8080 } } };
    const limited = { ...once, activeDeadlineSeconds: 15, terminationGracePeriodSeconds: 5 };
    await lab.createPod("hooks", { lifecycle }, limited);
    await lab.createPod("deaf", { command: ["sleep", "infinity"] }, limited);
    await lab.createPod("trap", sh("trap 'exit 7' TERM; while true; do sleep 1; done"), limited);
    await lab.until(() => lab.exec("hooks", "cat /tmp/hook"), /^started$/);
    expect(await lab.run("kubectl logs -f hooks")).toMatch(/GET \/drain from ::ffff:10.244.\d.1\nStopping on SIGTERM$/);
    await untilStatus("trap", '"exitCode":7');
    await untilStatus("deaf", '"exitCode":137');
  });

  it("are probed by HTTP, TCP and commands", async () => {
    await lab.applyExamples("probes");
    await lab.createPod("tcp", { readinessProbe: { tcpSocket: { port: 81 } } });
    await lab.createPod("slow", { readinessProbe: { exec: { command: ["sleep", "5"] } } });
    await lab.createPod("file", { readinessProbe: { exec: { command: ["cat", "/tmp/ready"] }, periodSeconds: 1 } });
    await untilEvent(/dial tcp [\d.]+:81: connect: connection refused/);
    await untilEvent('"sleep 5" timed out after 1s');
    await untilEvent("cat: /tmp/ready: No such file or directory");
    await lab.exec("file", "touch /tmp/ready");
    await lab.whenReady("file", "probed");
    await lab.exec("probed", "wget -qO- --post-data= localhost:8080/unhealthy");
    await untilEvent("Liveness probe failed: HTTP probe failed with statuscode: 503");
    await untilLog("probed --previous --tail=1 --timestamps", /^[\d-]+T[\d:.]+Z Stopping on SIGTERM$/);
  });

  it("share volumes and localhost with init containers and sidecars", async () => {
    await lab.applyExamples("native-sidecar", "sidecar", "job");
    await lab.whenReady("native-sidecar");
    expect(await lab.exec("native-sidecar -c web", "cat /prepared/state; wget -qO- localhost:8081/env/PORT")).toBe("prepared\n8081");
    await untilLog("sidecar -c reader", /^line 1 at .*\nline 2 at /);
    await untilLog("-l job-name=batch | sort", "piece 0\npiece 1\npiece 2");
  });

  it("see a ConfigMap's changes in a volume, but not in a subPath or a variable", async () => {
    await lab.applyExamples("configmap", "secret", "pod-with-config");
    const downwardAPI = { items: [{ path: "pod/name", fieldRef: { fieldPath: "metadata.name" } }] };
    const volumeMounts = [
      { name: "v", mountPath: "/all" },
      { name: "v", mountPath: "/etc/one", subPath: "greeting" },
    ];
    const volumes = [{ name: "v", projected: { sources: [{ configMap: { name: "settings" } }, { downwardAPI }] } }];
    await lab.createPod("parts", { volumeMounts, securityContext: { readOnlyRootFilesystem: true } }, { volumes });
    await lab.whenReady("configured", "parts");
    await lab.apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {greeting: ahoy}}");
    await lab.until(() => lab.exec("parts", "cat /all/greeting /etc/one /all/pod/name"), "ahoyhelloparts");
    await lab.until(() => lab.exec("configured", "ls /etc/config; echo $GREETING; cat /etc/secret/username"), "greeting\nhello\nsailor");
    expect(await lab.exec("configured", "touch /etc/config/x")).toMatch("Read-only file system");
    expect(await lab.exec("parts", "touch /tmp/x")).toMatch("Read-only file system");
  });

  it("lose their own files at a restart, and keep a PVC's on any node", async () => {
    await lab.applyExamples("statefulset");
    await untilLog("db-0", "Listening");
    await lab.exec("db-0", "echo kept > /data/x; touch /tmp/lost; kill 1");
    await untilStatus("db-0", /"restartCount":1.*"running"/);
    expect(await lab.exec("db-0", "ls /tmp; cat /data/x")).toBe("kept");
    await lab.run("kubectl delete statefulset db");
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data-db-0" } }];
    for (const nodeName of ["node-1", "node-2"]) {
      await lab.createPod(
        nodeName,
        { ...sh("cat /d/x"), volumeMounts: [{ name: "data", mountPath: "/d" }] },
        { ...once, nodeName, volumes },
      );
      await untilLog(nodeName, /^kept$/);
    }
  });

  it("read the logs of their node through a hostPath", async () => {
    await lab.applyExamples("log-agent");
    await lab.createPod("talker");
    await untilLog("-l app=log-agent --tail=-1", /node-\d talker_default_main \S+Z stdout F Listening on 8080/);
  });

  it("are OOMKilled above their memory limit, and throttled at their CPU limit", async () => {
    await lab.createPod("small", { resources: { limits: { memory: "128Mi", cpu: "200m" } } });
    await lab.until(() => lab.exec("small", "wget -qO- --post-data= localhost:8080/memory/40"), /^ok$/);
    await lab.during({ type: "stress", target: "pod/default/small", cpus: 1 }, () =>
      lab.until(() => lab.run("kubectl top pod small"), /small +(19\d|20\d)m +[4-7]\dMi/),
    );
    await lab.exec("small", "wget -qO- --post-data= localhost:8080/memory/200");
    await untilStatus("small", /"exitCode":137.*OOMKilled/);
  });

  it("use CPU time for requests, which scales a Deployment", async () => {
    await lab.applyExamples("autoscaler");
    await lab.until(() => lab.field("deployment shop", ".spec.replicas"), /^3$/);
    await lab.run("kubectl delete deployment customers");
    await lab.until(() => lab.field("deployment shop", ".spec.replicas"), /^1$/);
  });

  it("stay down during a kill fault, and see a skewed clock", async () => {
    const target = "pod/default/victim";
    await lab.createPod("victim", sh("while sleep 1; do date +%s; done"));
    await untilLog("victim", /^\d+/);
    const hoursAhead = () => lab.run("echo $(( ($(kubectl logs victim --tail=1) - $(date +%s) + 60) / 3600 ))");
    await lab.during({ type: "clock-skew", target, skewMs: 7_200_000 }, () => lab.until(hoursAhead, /^2$/));
    await lab.until(hoursAhead, /^0$/);
    await lab.during({ type: "kill", target, hold: true }, () => untilStatus("victim", /"exitCode":137.*FaultInjected/));
    await lab.whenReady("victim");
  });

  it("read standard input, and offer a terminal", async () => {
    await lab.createPod("box");
    await lab.whenReady("box");
    expect(await lab.run("kubectl exec -i box -- tr a b", "aha")).toBe("bhb");
    const stdin = new Pipe();
    const screen: string[] = [];
    const stdout = (text: string): void => void screen.push(text);
    const exited = lab.virtual.user.transport.exec({
      namespace: "default",
      pod: "box",
      command: ["sh"],
      tty: true,
      stdin,
      stdout,
      stderr: stdout,
    });
    for (const [shown, keys] of [
      [/# $/, "echo $((6*7)); sleep 999\r"],
      ["\r\n42\r\n", "\x03"],
      [/\^C\s+# $/, "exit 4\r"],
    ] as const) {
      await lab.until(async () => screen.join(""), shown);
      stdin.write(keys);
    }
    expect(await lab.virtual.finish(exited)).toBe(4);
  });
});

describe("simulated images", () => {
  it("include stand-ins and a user's own, and are named when a pull fails", async () => {
    lab.virtual.images.define("counter", "let n = 0; listen(80, () => ++n);");
    const images = { nginx: "nginx:1.27-alpine", counter: "counter", pause: "registry.k8s.io/pause:3.10", typo: "nginx:1.161" };
    for (const [name, image] of Object.entries(images)) await lab.createPod(name, { image });
    await lab.whenReady("nginx", "counter", "pause");
    const [nginx, counter] = [await lab.field("pod nginx", ".status.podIP"), await lab.field("pod counter", ".status.podIP")];
    await lab.createPod(
      "client",
      { image: "busybox", ...sh(`curl -s ${nginx}; curl ${counter}; curl ${counter}; curl -f ${nginx}/x`) },
      once,
    );
    await untilLog("client", /Welcome to nginx!.*error: 404\n12$/s);
    await untilLog("nginx", /simulated.*"GET \/x HTTP\/1.1" 404/s);
    await untilEvent(/nginx:1.161: not found.*lenj.local\/web:1.*counter:latest/);
  });
});
