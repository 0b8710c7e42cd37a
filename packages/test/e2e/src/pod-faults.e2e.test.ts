// Faults on pods, typed as in docs/how-to/faults.md and observed from inside the pods with a static busybox.

import { readFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import type { LabClient } from "@lenj/lab";
import { connectLab, descendantsOf, readLab, readLabPid } from "@lenj/lab/drivers";
import type { corev1 } from "@lenj/proto/k8s";
import { describeLab, eventually, Lab, run } from "./lab.js";
import { Reader } from "./reader.js";

jest.setTimeout(240_000);

// The main process keeps a file of its volume open, and logs its own clock and the result of each write.
const manifestOf = (name: string): string => `
apiVersion: v1
kind: Pod
metadata: {name: ${name}, labels: {app: web, name: ${name}}}
spec:
  terminationGracePeriodSeconds: 0
  securityContext: {seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: data, emptyDir: {}}, {name: tools, hostPath: {path: /bin/busybox}}]
  containers:
    - name: web
      image: lenj.local/web:1
      volumeMounts: [{name: data, mountPath: /data}, {name: tools, mountPath: /busybox, readOnly: true}]
      command:
        - /busybox
        - sh
        - -c
        - |
          echo hello > /data/index.html; head -c 160000 /dev/zero > /data/big; echo web-0.web > /data/leader
          httpd -h /data; nc -ll -p 7 -e /busybox cat &
          exec 3>> /data/open
          while :; do echo "$EPOCHSECONDS $(echo 2>&1 >&3 && echo written)" >> /log; sleep 0.2; done
---
apiVersion: v1
kind: Service
metadata: {name: to-${name}}
spec: {selector: {name: ${name}}, ports: [{name: http, port: 80}, {name: echo, port: 7}]}
`;

describeLab("faults on pods", () => {
  const names = ["web-0", "web-1", "web-2"];
  const target = "pod/default/web-0";
  let lab: Lab;
  let client: LabClient;
  let reader: Reader;

  const inPod = async (script: string, pod = "web-0"): Promise<string> =>
    (await lab.kubectl(["exec", pod, "--", "/busybox", "sh", "-c", `exec 2>&1; ${script}`])).stdout.trim();
  const until = (script: string, expected: RegExp, pod?: string): Promise<unknown> =>
    eventually(`\`${script}\` to print ${expected}`, async () => expected.test(await inPod(script, pod)), 120_000);
  const get = (pod: string): string => `timeout 1 wget -qO- to-${pod} || echo unreachable`;
  const secondsOf = async (command: string): Promise<number> => Number(await inPod(`time -f %e ${command}`));
  const statusOf = async (pod = "web-0"): Promise<corev1.PodStatus> => (await lab.get<corev1.Pod>("pod", pod)).status ?? {};
  const ping = async (count: number): Promise<string> => inPod(`ping -q -c ${count} -i 0.01 -W 1 ${(await statusOf("web-1")).podIP}`);
  const onNode = async (...command: string[]): Promise<string> =>
    (await run("nsenter", [`--target=${(await lab.process("node-1/kubelet")).pid}`, "--net", ...command])).stdout;
  const labPids = (): number[] => descendantsOf(readLabPid(readLab(lab.state)) as number).map(({ pid }) => pid);
  const procFile = (pid: number, name: string): string => attempt(() => readFileSync(`/proc/${pid}/${name}`, "utf8")) ?? "";
  const helpers = (): number[] => labPids().filter((pid) => /^lenj-(tracer|queue|stress)/.test(procFile(pid, "comm")));

  beforeAll(async () => {
    lab = await Lab.own("--compact", "--nodes", "1");
    client = await connectLab(readLab(lab.state));
    reader = new Reader(lab);
    await lab.apply(names.map(manifestOf).join("---"));
    for (const name of names) await until(get(name), /hello/);
  }, 300_000);

  afterEach(() => client.clear({}));

  afterAll(async () => {
    client?.close();
    await reader?.close();
    await lab?.down();
  }, 120_000);

  it("loses the response to a request that has arrived, by a reset or by silence", async () => {
    await inPod(
      "rm -f /requests; nc -ll -p 8080 -e /busybox sh -c 'read line; echo $line >> /requests; echo done; sleep 3' > /dev/null 2>&1 &",
    );
    const address = (await statusOf()).podIP;
    const ask = (request: string): Promise<string> =>
      inPod(`{ echo ${request}; sleep 2; } | timeout 1 nc ${address} 8080 > /out; echo "$? $(cat /out)"`, "web-1");
    await eventually("the server", async () => (await ask("first")).includes("done"));
    await reader.type("lenj tcp-fault pod/web-0 --port 8080 --after GET");
    expect(await ask("get reset")).toMatch(/^[01]$/m);
    expect(await ask("put")).toContain("done");
    expect(await client.faults()).toMatchObject([{ hits: 1 }]);
    await lab.mustLenj("clear", "--all");
    await client.inject({ type: "tcp-fault", target, port: 8080, mode: "silence" });
    expect(await ask("silenced")).toMatch(/^143$/m);
    expect(await inPod("cat /requests")).toMatch(/get reset\nput\nsilenced$/);
  });

  it("pauses and signals one process of a container", async () => {
    await inPod("sleep 4321 > /dev/null 2>&1 &");
    const state = "ps -o stat,args | grep 'sleep 432[1]' || echo gone";
    await lab.mustLenj("pause", "pod/web-0", "--process", "*sleep 4321");
    expect(await inPod(state)).toMatch(/^T/);
    expect(await inPod(get("web-0"), "web-1")).toBe("hello");
    await lab.mustLenj("clear", "--all");
    expect(await inPod(state)).toMatch(/^S/);
    const before = (await statusOf()).containerStatuses?.[0]?.containerID;
    await lab.mustLenj("kill", "pod/web-0", "--process", "*sleep 4321");
    expect(await inPod(state)).toBe("gone");
    expect((await statusOf()).containerStatuses?.[0]?.containerID).toBe(before);
    expect((await lab.lenj("kill", "pod/web-0", "--process", "nothing")).stderr).toMatch(
      /No process matches "nothing". Those that run are/,
    );
  });

  it("does not choose among several processes by itself", async () => {
    await inPod("for n in 1 2 3; do sleep 543$n > /dev/null 2>&1 & sleep 0.1; done");
    const stopped = () => inPod("ps -o stat,args | grep '^T.*sleep 543[123]' | grep -o '543.' | xargs");
    const pause = ["pause", "pod/web-0", "--process", "*sleep 543*"];
    expect((await lab.lenj(...pause)).stderr).toMatch(/3 processes match .*PID \d+ \(sleep 5431\).*`match`/);
    for (const [match, expected] of Object.entries({ oldest: "5431", newest: "5433", all: "5431 5432 5433" })) {
      await lab.mustLenj(...pause, "--match", match);
      expect(await stopped()).toBe(expected);
      await lab.mustLenj("clear", "--all");
    }
    await lab.mustLenj("kill", ...pause.slice(1), "--match", "all");
    expect(await inPod("ps -o stat,args | grep '^[^Z].*sleep 543[123]' || echo gone")).toBe("gone");
  });

  it("cuts a pod off from the pods and the API server, but not from its node or other hosts", async () => {
    const reaches = (address: string): Promise<string> => inPod(`nc -w 1 ${address} -e /busybox true 2> /dev/null && echo yes || echo no`);
    const addresses = ["10.96.0.1 443", `${(await statusOf("web-1")).podIP} 80`, "10.96.0.10 53"];
    expect(await Promise.all(addresses.map(reaches))).toEqual(["yes", "yes", "yes"]);
    await lab.mustLenj("partition", "pod/web-0", "pods,apiserver");
    expect(await Promise.all(addresses.map(reaches))).toEqual(["no", "no", "yes"]);
    expect(await onNode("/bin/busybox", "timeout", "2", "/bin/busybox", "wget", "-qO-", `${(await statusOf()).podIP}`)).toBe("hello\n");
  });

  it("partition cuts open connections and Services, but not the node's probes", async () => {
    await inPod("touch /in; (tail -f /in | nc to-web-1 7) > /out 2>&1 & echo before >> /in");
    await until("cat /out", /before/);
    await client.inject({ type: "partition", target, from: "pod/web-1" });
    expect(await inPod(`echo during >> /in; ${get("web-1")}`)).toMatch(/unreachable/);
    await until(get("web-2"), /hello/);
    await reader.type("lenj partition pod/web-0");
    expect(await inPod(get("web-0"), "web-2")).toMatch(/unreachable/);
    expect(await onNode("busybox", "wget", "-Y", "off", "-qO-", `${(await statusOf()).podIP}`)).toBe("hello\n");
    const service = (await lab.get<corev1.Service>("service", "to-web-0")).spec?.clusterIP ?? "";
    const asHostNetworkPod = (): Promise<string> => onNode("timeout", "1", "busybox", "wget", "-Y", "off", "-qO-", service);
    expect(await asHostNetworkPod()).toBe("");
    expect(await inPod("cat /out")).toBe("before");
    expect(await lab.status()).toMatch(/pod\/default\/web-0 +partitioned from all others/);
    await lab.mustLenj("heal");
    await until("cat /out", /during/);
    await eventually("a response on the node", async () => (await asHostNetworkPod()) === "hello\n");
  });

  it("a one-way partition lets the peer's packets in", async () => {
    const received = async (): Promise<number> => Number(await inPod("awk '/^Icmp: [0-9]/ { print $2 }' /proc/net/snmp"));
    await reader.type("lenj partition pod/web-0 pod/web-1 --one-way");
    const before = await received();
    expect(await inPod(`ping -c 1 -W 1 ${(await statusOf()).podIP}`, "web-1")).toMatch(/100% packet loss/);
    expect(await received()).toBeGreaterThan(before);
  });

  it("delay and bandwidth slow requests to a Service", async () => {
    await reader.type("lenj delay pod/web-0 200ms --from pod/web-1");
    expect(await secondsOf("wget -qO /dev/null to-web-1")).toBeGreaterThanOrEqual(0.79);
    await client.clear({});
    await reader.type("lenj bandwidth pod/web-0 1mbit");
    expect(await secondsOf("wget -qO /dev/null to-web-1/big")).toBeGreaterThanOrEqual(1);
  });

  it("loss drops, duplicates and corrupts packets", async () => {
    await reader.type("lenj loss pod/web-0 50% --direction in");
    expect(await ping(60)).toMatch(/ \d\d% packet loss/);
    await client.clear({});
    await client.inject({ type: "loss", target, lossPercent: 0, duplicatePercent: 100 });
    expect(await ping(5)).toMatch(/duplicates/);
    await client.clear({});
    await client.inject({ type: "loss", target, lossPercent: 0, corruptPercent: 100 });
    expect(await ping(5)).toMatch(/100% packet loss/);
    // In a user namespace, the kernel may drop a changed packet before the peer sees its checksum.
    if (process.env["LENJ_E2E_ROOTLESS"] === "1") return;
    await until("awk '/^Icmp: [0-9]/ { print $4 }' /proc/net/snmp", /^[1-9]/, "web-1");
  });

  it("a duplicate does not pass the faults again", async () => {
    const traffic = { target, from: "pod/web-1", direction: "out" } as const;
    await client.inject({ type: "loss", ...traffic, lossPercent: 0, duplicatePercent: 100 });
    await client.inject({ type: "delay", ...traffic, delayMs: 1 });
    expect(await ping(5)).toMatch(/duplicates/);
    expect((await client.faults()).map(({ hits }) => hits)).toEqual([5, 5]);
  });

  it.each([target, "node-1/proxy"])("a SIGCONT from elsewhere interrupts the pause of %s", async (paused) => {
    const { id = "" } = await client.inject({ type: "pause", target: paused });
    const { pid } = await lab.process("node-1/proxy");
    if (paused === target) await inPod("kill -CONT 1");
    else process.kill(Number(pid), "SIGCONT");
    expect(await eventually("its end", async () => (await client.faults({ ids: [id], includeEnded: true }))[0]?.endReason)).toBe(
      "Interrupted",
    );
  });

  it("stress counts against the container", async () => {
    const usage = async (): Promise<number[]> =>
      (
        await inPod(
          "cd /sys/fs/cgroup; exec 2>&-; cat memory.current memory/memory.usage_in_bytes; awk '/^user_usec/ { print $2 / 1e6 }' cpu.stat; awk '/^user/ { print $2 / 100 }' cpuacct/cpuacct.stat",
        )
      )
        .split("\n")
        .map(Number);
    await reader.type("lenj stress pod/web-0 --cpu 1 --memory 64Mi");
    const [bytes, seconds = Number.NaN] = await usage();
    expect(bytes).toBeGreaterThan(2 ** 26);
    expect(helpers().filter((pid) => /State:\sR/.test(procFile(pid, "status")) && /kubepods/.test(procFile(pid, "cgroup")))).not.toEqual(
      [],
    );
    await eventually("CPU time to be used", async () => Number((await usage())[1]) > seconds + 0.2, 120_000);
    await client.clear({});
    expect((await usage())[0]).toBeLessThan(2 ** 26);
  });

  it("io-fault affects open files and new commands, only on volumes", async () => {
    await reader.type("lenj io-fault pod/web-0 --error full");
    await until("tail -n 1 /log", /No space left on device/);
    expect(await inPod("cd /data; mkdir new /new; cat index.html")).toMatch(/^mkdir: .*'new': No space left on device\nhello$/);
    expect(await inPod("mkdir /data/index.html")).toContain("File exists");
    await client.clear({});
    await until("tail -n 1 /log", /written/);
    await client.inject({ type: "io-fault", target, error: "broken", volume: "data", path: "/data/b*" });
    await reader.type("lenj io-fault pod/web-0 --latency 500ms --methods fsync");
    expect(await inPod("cat /data/big /data/index.html")).toMatch(/Input\/output error\nhello$/);
    expect(await secondsOf("dd if=/dev/null of=/data/synced conv=fsync status=none")).toBeGreaterThanOrEqual(0.49);
  });

  it("clock-skew shifts running and new processes of one pod", async () => {
    const hoursOf = async (script: string, pod?: string): Promise<number> =>
      Math.round((Number.parseFloat(await inPod(script, pod)) - Date.now() / 1_000) / 3_600);
    const injected = reader.type("lenj clock-skew pod/web-0 -2h");
    if (process.arch !== "x64") return await expect(injected).rejects.toThrow("needs an x86-64 host");
    await injected;
    await eventually("the clock to be behind", async () => (await hoursOf("tail -n 1 /log")) === -2);
    expect(await hoursOf("node -p 'Date.now() / 1000'")).toBe(-2);
    expect(await hoursOf("date +%s", "web-1")).toBeCloseTo(0);
    await client.clear({});
    await eventually("the clock to be right", async () => (await hoursOf("tail -n 1 /log")) === 0);
  });

  it("selects pods by labels and commands", async () => {
    await inPod("touch /data/primary", "web-2");
    expect(await reader.type("lenj pause pods -l app=web --where 'test -e /data/primary'")).toMatch(/^pod\/default\/web-2 paused.*\n$/);
    expect(await inPod(get("web-2"))).toMatch(/unreachable/);
    await client.resume("pod/web-2");
    await until(get("web-2"), /hello/);
    expect(await reader.type("lenj pause pods -l app=web -n default --pick 30%")).toMatch(/^pod\/default\/web-\d paused.*\n$/);
    expect(await reader.type("lenj partition pods -l app=web --named-by 'cat /data/leader' --from-selector app=web")).toBe(
      `${target} partitioned from pod/default/web-1,pod/default/web-2\n`,
    );
    await expect(client.selectPods({ selector: "app=db" })).rejects.toMatchObject({ code: "NOT_FOUND" });
    await expect(client.selectPods({ selector: "a in" })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    await client.inject({ type: "pause", target: "pod/db" }, { dryRun: true });
    await expect(client.inject({ type: "pause", target: "pod/db" })).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("kill restarts or holds a container, whose volume stays full", async () => {
    const container = async (): Promise<corev1.ContainerStatus | undefined> => (await statusOf()).containerStatuses?.[0];
    await client.inject({ type: "io-fault", target, error: "full", methods: "write", path: "/data/open" });
    await reader.type("lenj kill pod/web-0");
    await eventually("a restart", async () => (await container())?.restartCount === 1);
    await until("tail -n 1 /log", /No space left on device/);
    await reader.type("lenj kill pod/web-0 --for 30s", { "30s": "1h" });
    await eventually("the container to be held", async () => (await container())?.state?.waiting?.reason === "FaultInjected");
    expect(await container()).toMatchObject({ ready: false, lastState: { terminated: { exitCode: 137 } } });
    expect((await client.inject({ type: "kill", target, hold: true })).text).toMatch(/^was already down/);
    await client.start(target);
    await until(get("web-0"), /hello/, "web-1");
  });

  it("a hold that is too short for the kubelet to see causes no backoff", async () => {
    for (const restartCount of [1, 2, 3]) {
      await client.inject({ type: "kill", target: "pod/web-2", hold: true }, { durationMs: 1 });
      await eventually("a restart", async () => (await statusOf("web-2")).containerStatuses?.[0]?.restartCount === restartCount);
    }
    expect(await lab.must(["get", "events", "--field-selector=involvedObject.name=web-2,reason=BackOff"])).toBe("");
  });

  it("nothing remains after the supervisor is killed", async () => {
    await client.inject({ type: "io-fault", target, error: "full" });
    await client.inject({ type: "delay", target, delayMs: 5_000 });
    await client.inject({ type: "kill", target: "pod/web-1", hold: true });
    await reader.type("lenj pause pod/web-0");
    const pids = labPids();
    process.kill(pids.findLast((pid) => /\bsupervise\.js/.test(procFile(pid, "cmdline"))) as number, "SIGKILL");
    await eventually("the lab's processes to exit", async () => pids.every((pid) => procFile(pid, "cmdline") === ""));
    client.close();
    await lab.up();
    client = await connectLab(readLab(lab.state));
    await until("tail -n 1 /log", /written/);
    await until(get("web-1"), /hello/);
    expect(await client.faults()).toEqual([]);
  }, 300_000);

  it("faults end with their pod", async () => {
    const hasRules = async (): Promise<boolean> => (await onNode("nft", "list", "tables")).includes("lenj-fault");
    await client.inject({ type: "delay", target, delayMs: 1 });
    await client.inject({ type: "io-fault", target, delayMs: 1 });
    await client.inject({ type: "stress", target, memoryBytes: 4_096 });
    expect([await hasRules(), helpers().length > 0]).toEqual([true, true]);
    await reader.type("lenj kill pod/web-0 --delete");
    expect((await lab.kubectl(["get", "pod", "web-0"])).stderr).toMatch(/NotFound/);
    await eventually("helpers and rules to disappear", async () => helpers().length === 0 && !(await hasRules()));
    expect(await client.faults()).toEqual([]);
  });
}, ["busybox"]);
