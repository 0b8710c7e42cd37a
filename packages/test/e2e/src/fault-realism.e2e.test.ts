// Faults against real programs: open HTTP and gRPC connections, timed waits in five languages, symbolic links, and replaced peers.
import { chmodSync, cpSync, existsSync, readFileSync, readlinkSync, realpathSync, rmSync } from "node:fs";
import { attempt } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import type { Fault } from "@lenj/faults";
import type { LabClient } from "@lenj/lab";
import { connectLab, descendantsOf, readLab, readLabPid } from "@lenj/lab/drivers";
import { describeLab, directoryForLab, eventually, Lab, repository, run } from "./lab.js";
import { Reader } from "./reader.js";

jest.setTimeout(240_000);

describeLab("faults on real programs", () => {
  let lab: Lab;
  let client: LabClient;
  let programs = "";

  /** A pod with the test's programs in /test, and these paths of the host. */
  const specOf = (commands: Record<string, string[]>, hostPaths: Record<string, string>): object => {
    const paths = Object.entries({ "/test": programs, "/busybox": "/bin/busybox", ...hostPaths });
    const volumeMounts = [...paths.map(([mountPath], at) => ({ name: `v${at}`, mountPath })), { name: "data", mountPath: "/data" }];
    return {
      terminationGracePeriodSeconds: 0,
      containers: Object.entries(commands).map(([name, command]) => ({ name, image: "lenj.local/web:1", command, volumeMounts })),
      volumes: [...paths.map(([, path], at) => ({ name: `v${at}`, hostPath: { path } })), { name: "data", emptyDir: {} }],
    };
  };
  const start = async (name: string, spec: object): Promise<void> => {
    await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name, labels: { name } }, spec }));
    await lab.must(["wait", "--for=condition=Ready", "--timeout=200s", `pod/${name}`]);
  };
  const talker = (): object => specOf({ main: ["node", "/test/talker.cjs"] }, { "/node_modules": `${repository}node_modules` });
  const ask = (name: string, argument = ""): Promise<string> =>
    lab.must(["get", "--raw", `/api/v1/namespaces/default/pods/client:9000/proxy/${name}/server/${argument}`]);
  const open = (): Promise<unknown> => eventually("connections", async () => (await ask("open")) === "200 1 new,chatting");
  const inClient = async (script: string): Promise<string> =>
    (await lab.kubectl(["exec", "client", "--", "/busybox", "sh", "-c", `exec 2>&1; ${script}`])).stdout.trim();
  const hits = async (): Promise<unknown[]> => (await client.faults()).map((fault) => fault.hits);

  beforeAll(async () => {
    programs = directoryForLab("programs");
    cpSync(`${repository}packages/test/e2e/testdata/faults`, programs, { recursive: true });
    chmodSync(programs, 0o755);
    lab = await Lab.own("--compact", "--nodes", "1", "--no-isolate-nodes");
    client = await connectLab(readLab(lab.state));
    await Promise.all([start("server", talker()), start("client", talker())]);
    await lab.must(["create", "service", "clusterip", "server", "--tcp=8080,8081,8082"]);
    await lab.must(["set", "selector", "service/server", "name=server"]);
  }, 300_000);

  afterEach(() => client.clear({}));

  afterAll(async () => {
    client?.close();
    await lab?.down();
    rmSync(programs, { recursive: true, force: true });
  }, 120_000);

  describe.each(["pod/server", "pod/client"])("an http-fault on %s", (target) => {
    beforeEach(open);

    it("changes the matching requests on an open connection, which stays open", async () => {
      await client.inject({ type: "http-fault", target, port: 8080, path: "/2*", setCode: 503 });
      expect(await ask("post", "2000000")).toBe("503 2000000 reused");
      expect(await ask("post", "1")).toBe("200 1 reused");
      expect(await ask("post", "2")).toBe("503 2 reused");
      expect(await hits()).toEqual([2]);
      await client.clear({});
      expect(await ask("post", "2")).toBe("200 2 reused");
    });

    it("hits a connection that an earlier fault has left in its proxy", async () => {
      for (const setCode of [503, 500, 502]) {
        await client.inject({ type: "http-fault", target, port: 8080, setCode });
        expect([await ask("post", "1"), await ask("post", "2")]).toEqual([`${setCode} 1 reused`, `${setCode} 2 reused`]);
        expect(await hits()).toEqual([2]);
        await client.clear({});
      }
      expect(await ask("post", "1")).toBe("200 1 reused");
    });

    it("keeps the client's address, on open and new connections and after its end", async () => {
      const address = `::ffff:${await lab.must(["get", "pod/client", "-o", "jsonpath={.status.podIP}"])}`;
      await client.inject({ type: "http-fault", target, port: 8080, setCode: 202 });
      expect([await ask("source", "open"), await ask("source", "new")]).toEqual([`202 ${address}`, `202 ${address}`]);
      await client.clear({});
      expect(await ask("source", "open")).toBe(`200 ${address}`);
    });

    it("resets no connection that is in its handshake", async () => {
      const address = await lab.must(["get", "pod/server", "-o", "jsonpath={.status.podIP}"]);
      await client.inject({ type: "delay", target: "pod/client", from: "pod/server", delayMs: 1_500 });
      const script = `const results = [];
        const get = (done) => http.get("http://${address}:8080/1", { agent: false }, (one) => one.resume().on("end", () => done("ok"))).on("error", ({ code }) => done(code));
        const timer = setInterval(() => {
          if (results.push(new Promise(get)) === 20) fs.writeFileSync("/data/opening", "");
          if (results.length < 50) return;
          clearInterval(timer);
          Promise.all(results).then((all) => console.log([...new Set(all)].join()));
        }, 100);`;
      const results = lab.must(["exec", "client", "--", "node", "-e", script]);
      await eventually("handshakes", async () => (await inClient("rm /data/opening")) === "");
      await client.inject({ type: "http-fault", target, port: 8080, path: "/never", setCode: 503 });
      expect((await results).trim()).toBe("ok");
    });

    it("leaves an upload that is under way intact, and hits the next request", async () => {
      await ask("begin");
      await client.inject({ type: "http-fault", target, port: 8080, path: "/2", setCode: 503 });
      expect([await ask("finish"), await ask("post", "2")]).toEqual(["true", "503 2 reused"]);
    });

    it("takes over its connections beside a fault on another port", async () => {
      await client.inject({ type: "http-fault", target, port: 8080, setCode: 503 });
      await client.inject({ type: "http-fault", target, port: 8081, path: "/shop.Cart/Add", grpcStatus: "INTERNAL" });
      expect([await ask("call", "add"), await ask("post", "1"), await ask("chat")]).toEqual(["INTERNAL", "503 1 reused", "chatting"]);
    });

    it("fails no other request on an open HTTP/2 connection", async () => {
      await ask("get2", "a");
      await client.inject({ type: "http-fault", target, port: 8082, path: "/b", setCode: 503 });
      expect([await ask("get2", "a"), await ask("get2", "b"), await hits()]).toEqual(["200 x", "503 x", [1]]);
      await client.clear({});
      expect([await ask("get2", "b"), await ask("get2", "b")]).toEqual(["200 x", "200 x"]);
      await client.inject({ type: "http-fault", target, port: 8082, abort: true });
      expect([await ask("get2", "a"), await hits()]).toEqual(["ERR_HTTP2_STREAM_ERROR", [1]]);
    });

    it("aborts the matching calls on an open gRPC channel, whose stream continues", async () => {
      await client.inject({ type: "http-fault", target, port: 8081, path: "/shop.Cart/Add", grpcStatus: "INTERNAL" });
      expect([await ask("call", "add"), await ask("call", "list"), await ask("chat")]).toEqual(["INTERNAL", "OK", "chatting"]);
      expect(await hits()).toEqual([1]);
      await client.clear({});
      expect(await ask("call", "add")).toBe("OK");
    });
  });

  it("an http-fault takes over the connections of a pod that has recently used all its ports", async () => {
    await start("narrow", { ...talker(), securityContext: { sysctls: [{ name: "net.ipv4.ip_local_port_range", value: "40000 40007" }] } });
    const get = (path: string) =>
      lab.must(["get", "--request-timeout=30s", "--raw", `/api/v1/namespaces/default/pods/narrow:9000/proxy/get2/server/${path}`]);
    await eventually("a connection", async () => (await get("a")) === "200 x");
    // This turns on connection tracking. The server then closes each connection first.
    await client.inject({ type: "http-fault", target: "pod/narrow", port: 1, abort: true });
    const script = `const use = (left) => left && net.connect(8082, "server").on("error", () => {}).on("close", () => use(left - 1)).resume().write("x".repeat(24)); use(100)`;
    await lab.must(["exec", "narrow", "--", "node", "-e", script]);
    await client.inject({ type: "http-fault", target: "pod/narrow", port: 8082, path: "/b", setCode: 503 });
    expect([await get("a"), await get("b")]).toEqual(["200 x", "503 x"]);
    await lab.must(["delete", "pod/narrow"]);
  });

  it("an http-fault resets no connection that is in its handshake when it ends", async () => {
    const address = await lab.must(["get", "pod/server", "-o", "jsonpath={.status.podIP}"]);
    const { id = "" } = await client.inject({ type: "http-fault", target: "pod/server", port: 8080, path: "/never", setCode: 503 });
    await client.inject({ type: "delay", target: "pod/server", from: "pod/client", direction: "out", delayMs: 3_000 });
    const result = inClient(`wget -qO /dev/null ${address}:8080/1 && echo ok`);
    await eventually("a delayed SYN-ACK", async () => Number((await hits())[1]) > 0);
    await client.clear({ ids: [id] });
    expect(await result).toBe("ok");
  });

  it("an http-fault resets no later connection whose port its proxy has used", async () => {
    const address = await lab.must(["get", "pod/server", "-o", "jsonpath={.status.podIP}"]);
    await client.inject({ type: "http-fault", target: "pod/server", port: 8080, path: "/never", setCode: 503 });
    // The first connection keeps the proxy running until the third has been opened.
    const script = `const [first, third] = [0, 1].map(() => new http.Agent({ keepAlive: true }));
      const get = (options) => new Promise((done) => http.get("http://${address}:8080/", options, (one) => one.resume().on("end", () => done(one.headers["x-port"]))));
      const meet = async (name) => { for (fs.writeFileSync(name, ""); fs.existsSync(name); ) await timers.promises.setTimeout(50); };
      (async () => {
        await get({ agent: first });
        const options = { agent: third, localPort: Number(await get({ agent: false })) };
        await meet("/data/cleared");
        const seen = await get(options);
        first.destroy();
        await meet("/data/exited");
        console.log(seen === (await get(options)));
        process.exit();
      })();`;
    const result = lab.kubectl(["exec", "client", "--", "node", "-e", script]);
    const reached = (file: string) => eventually(file, async () => (await inClient(`cat /data/${file}`)) === "");
    await reached("cleared");
    await client.clear({});
    await inClient("rm /data/cleared");
    await reached("exited");
    const commandOf = ({ pid }: { pid: number }) => attempt(() => readFileSync(`/proc/${pid}/cmdline`, "utf8")) ?? "";
    await eventually(
      "the proxy's exit",
      () => !descendantsOf(readLabPid(readLab(lab.state)) as number).some((one) => /intercept.*\W8080\W|nft/.test(commandOf(one))),
    );
    await inClient("rm /data/exited");
    expect(await result).toMatchObject({ stdout: "true\n" });
  });

  it("an http-fault accepts no connection for a port on which nothing listens", async () => {
    await client.inject({ type: "http-fault", target: "pod/server", port: 8099, setCode: 503 });
    const address = await lab.must(["get", "pod/server", "-o", "jsonpath={.status.podIP}"]);
    expect(await inClient(`nc ${address} 8099 < /dev/null`)).toContain("Connection refused");
  });

  it("a delay loses no packet when it ends, or when another fault, a Service, a restart, a policy or a host port changes the node's rules", async () => {
    const address = await lab.must(["get", "pod/server", "-o", "jsonpath={.status.podIP}"]);
    const script = `const socket = dgram.createSocket("udp4");
      let [sent, received] = [0, 0];
      socket.on("message", () => ++received === 1 && fs.writeFileSync("/data/echoed", ""));
      const timer = setInterval(() => (fs.existsSync("/data/stop") ? clearInterval(timer) : socket.send(String(sent++), 7777, "${address}")), 20);
      setInterval(() => fs.writeFileSync("/data/missing", fs.existsSync("/data/stop") ? String(sent - received) : ""), 100);
      setInterval(() => fs.existsSync("/data/exit") && process.exit(), 100);`;
    const { id = "" } = await client.inject({ type: "delay", target: "pod/server", delayMs: 300 });
    const sender = lab.kubectl(["exec", "client", "--", "node", "-e", script]);
    try {
      await eventually("an echo", async () => (await inClient("ls /data")).includes("echoed"));
      await client.clear({ ids: [(await client.inject({ type: "partition", target: "pod/server", from: "192.0.2.1" })).id ?? ""] });
      await lab.must(["create", "service", "clusterip", "other", "--tcp=80"]);
      const other = await lab.must(["get", "service/other", "-o", "jsonpath={.spec.clusterIP}"]);
      await eventually("its rules", async () => (await inClient(`timeout 1 nc ${other} 80 < /dev/null`)).includes("refused"));

      const rules = () => lab.mustLenj("shell", "node-1", "nft", "list", "ruleset");
      const policy = { podSelector: { matchLabels: { name: "client" } }, ingress: [{}] };
      await lab.apply(
        JSON.stringify({ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: "all" }, spec: policy }),
      );
      await eventually("the policy", async () => (await rules()).includes("vmap @ingress"));
      await lab.must(["delete", "networkpolicy/all"]);
      await eventually("its end", async () => !(await rules()).includes("vmap @ingress"));
      const spec = talker() as { containers: object[] };
      await start("published", { ...spec, containers: [{ ...spec.containers[0], ports: [{ containerPort: 8080, hostPort: 8088 }] }] });
      await lab.must(["delete", "pod/published"]);
      await client.inject({ type: "kill", target: "node-1/proxy" });
      await lab.must(["delete", "service/other"]);
      await eventually("the proxy's new rules", async () => !(await rules()).includes(`${other} `));
      await client.clear({ ids: [id] });
      await inClient("touch /data/stop");
      await eventually("every echo", async () => expect(await inClient("cat /data/missing")).toBe("0") ?? true);
    } finally {
      await inClient("touch /data/exit");
      await sender;
    }
  });

  it("a delay holds each packet once, and delivers all when it ends, however busy its node is", async () => {
    const address = await lab.must(["get", "pod/server", "-o", "jsonpath={.status.podIP}"]);
    const source = await lab.must(["get", "pod/client", "-o", "jsonpath={.status.podIP}"]);
    const script = `const socket = dgram.createSocket("udp4").bind(7778);
      let received = 0;
      socket.on("message", () => ++received === 100 && process.exit());
      for (let count = 0; count < 100; count++) socket.send("x", 7777, "${address}");
      setTimeout(() => process.exit(1), 60_000);`;
    const delay = { type: "delay", target: "pod/server", from: `${source}:7778`, direction: "in" } as const;
    const { id = "" } = await client.inject({ ...delay, delayMs: 5_000 });
    const held = lab.kubectl(["exec", "client", "--", "node", "-e", script]);
    await eventually("the packets", async () => (await hits())[0] === 100);
    await client.inject({ type: "partition", target: "pod/client", from: "192.0.2.1" });
    expect([(await held).code, await hits()]).toEqual([0, [100, 0]]);
    await client.clear({ ids: (await client.faults()).map((fault) => fault.id) });
    expect((await client.faults({ ids: [id], includeEnded: true }))[0]?.hits).toBe(100);

    const last = await client.inject({ ...delay, delayMs: 3_600_000 });
    const released = lab.kubectl(["exec", "client", "--", "node", "-e", script]);
    await eventually("the packets", async () => (await hits())[0] === 100);
    for (const delayMs of [10, 20])
      await client.clear({ ids: [(await client.inject({ type: "delay", target: "node-1", delayMs })).id ?? ""] });
    // The process that passes the verdicts to the kernel gets no CPU until the queue's rule is gone.
    const { pid } = await lab.process("node-1/kubelet");
    const inNode = (...command: string[]) => run("nsenter", [`--net=/proc/${pid}/ns/net`, ...command]);
    const network = readlinkSync(`/proc/${pid}/ns/net`);
    const relays = (await run("pgrep", ["-x", "lenj-queue"])).stdout
      .split("\n")
      .filter((one) => one && attempt(() => readlinkSync(`/proc/${one}/ns/net`)) === network);
    expect(relays).toHaveLength(1);
    process.kill(Number(relays[0]), "SIGSTOP");
    const cleared = client.clear({ ids: [last.id ?? ""] });
    await eventually("the rule's removal", async () => !/NFQUEUE|queue /.test((await inNode("nft", "list", "ruleset")).stdout));
    process.kill(Number(relays[0]), "SIGCONT");
    await cleared;
    expect((await released).code).toBe(0);
  });

  it.each(["pod/server", "node-1"])("a bandwidth on %s counts only the packets that exceed its rate", async (target) => {
    const request = () => lab.must(["get", "--raw", "/api/v1/namespaces/default/pods/server:8080/proxy/"]);
    await client.inject({ type: "bandwidth", target, rateBits: 1e10 });
    await request();
    expect(await hits()).toEqual([0]);
    await client.inject({ type: "bandwidth", target, rateBits: 20_000 });
    await eventually("a hit", async () => (await Promise.all([request(), request(), request()])) && Number((await hits())[1]) > 0);
  });

  it("a dns-fault reaches an open socket, and loses no lookup when it begins or ends", async () => {
    await client.inject({ type: "delay", target: "pod/client", delayMs: 400 });
    const resolver = lab.kubectl(["exec", "client", "--", "node", "/test/lookups.cjs"]);
    const awaitCode = (code: string) => eventually(`the response code ${code}`, async () => (await inClient("cat /data/rcode")) === code);
    await awaitCode("0");
    for (const names of ["other", "server.*"]) {
      const { id = "" } = await client.inject({ type: "dns-fault", target: "pod/client", answer: "nxdomain", names });
      await awaitCode(names === "other" ? "0" : "3");
      await client.clear({ ids: [id] });
    }
    await awaitCode("0");
    await inClient("touch /data/enough");
    expect(await resolver).toMatchObject({ code: 0 });
  });

  it("an io-fault matches a path through symbolic links, and counts its calls", async () => {
    await inClient("mkdir /data/real; ln -s /data/real /link; ln -s /tmp /data/out");
    await client.inject({ type: "io-fault", target: "pod/client", error: "broken", path: "/link/*" });
    expect(await hits()).toEqual([0]);
    expect(await inClient("echo > /data/other; echo > /data/out/file")).toBe("");
    for (const path of ["/link/a", "/data/real/b", "/data/real/../real/c", "/proc/self/fd/3/real/d"])
      expect(await inClient(`exec 3< /data; echo > ${path}`)).toMatch(/Input\/output/);
    expect(await hits()).toEqual([4]);
  });

  it("an io-fault matches an open file by the path that it had before its deletion", async () => {
    await client.inject({ type: "io-fault", target: "pod/client", error: "broken", methods: "write", path: "/data/*.tmp" });
    expect(await inClient("exec 3> /data/a.tmp; rm /data/a.tmp; echo >&3")).toMatch(/Input\/output/);
  });

  it("a full volume still carries data through a named pipe, but takes no new file", async () => {
    await inClient("mkfifo /data/pipe");
    await client.inject({ type: "io-fault", target: "pod/client", error: "full" });
    expect(await inClient("cat /data/pipe & echo through > /data/pipe; wait")).toMatch(/^through\s*$/);
    expect(await inClient("echo > /data/new")).toMatch(/No space left/);
    expect(await inClient(`node -e 'fs.openSync("/data", 0o20000002 | fs.constants.O_DIRECTORY)'`)).toMatch(/ENOSPC/);
  });

  it("a fault on an init container reports the time since that has completed", async () => {
    const wait = ["/busybox", "sh", "-c", "until [ -e /data/go ]; do /busybox sleep 0.1; done"];
    const { containers, ...spec } = specOf({ init: wait, main: ["/busybox", "sleep", "3600"] }, {}) as { containers: object[] };
    const pod = { ...spec, initContainers: containers.slice(0, 1), containers: containers.slice(1) };
    await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "starting" }, spec: pod }));
    await lab.must(["wait", "--for=jsonpath={.status.initContainerStatuses[0].state.running}", "--timeout=200s", "pod/starting"]);
    const { id = "" } = await client.inject({ type: "stress", target: "pod/starting", container: "init", memoryBytes: 2 ** 20 });
    await lab.kubectl(["exec", "starting", "-c", "init", "--", "/busybox", "touch", "/data/go"]);
    await eventually("its idle time", async () => Number((await client.faults({ ids: [id] }))[0]?.idleMs) > 0);
  });

  it("a fault reports the kubelet's probes among its hits, and its time on a Terminating pod", async () => {
    const spec = talker() as { containers: object[] };
    const lifecycle = { preStop: { sleep: { seconds: 200 } } };
    const containers = [{ ...spec.containers[0], lifecycle, readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } }];
    await start("probed", { ...spec, containers, terminationGracePeriodSeconds: 200 });
    await client.inject({ type: "http-fault", target: "pod/probed", port: 8080, setCode: 202 });
    await lab.must(["get", "--raw", "/api/v1/namespaces/default/pods/probed:8080/proxy/"]);
    const seen = await eventually("a probe", async () => (await client.faults()).find(({ probeHits }) => probeHits));
    expect([Number(seen.hits) - Number(seen.probeHits), seen.terminatingMs]).toEqual([1, undefined]);
    await lab.must(["delete", "pod/probed", "--wait=false"]);
    await client.inject({ type: "partition", target: "pod/probed" });
    await eventually("its time", async () => Number((await client.faults())[0]?.terminatingMs) > 1_000);
    expect((await client.faults()).map((one) => "terminatingMs" in one)).toEqual([true, false]);
    await client.inject({ type: "kill", target: "pod/probed", deletePod: true });
  });

  it.each([
    { type: "delay", delayMs: 5 },
    { type: "loss", lossPercent: 10 },
  ] as const)("a $type reports that it has hit only the kubelet's probes", async (fault) => {
    const spec = talker() as { containers: object[] };
    const readinessProbe = { httpGet: { port: 8080 }, periodSeconds: 1 };
    await start(fault.type, { ...spec, containers: [{ ...spec.containers[0], readinessProbe }] });
    await client.inject({ ...fault, target: `pod/${fault.type}`, from: "0.0.0.0/0,::/0" });
    const seen = await eventually("a probe", async () => (await client.faults()).find(({ probeHits }) => probeHits));
    expect(seen.probeHits).toBe(seen.hits);
    await lab.must(["get", "--raw", `/api/v1/namespaces/default/pods/${fault.type}:8080/proxy/`]);
    await eventually("another's packets", async () => (await client.faults())[0]?.probeHits === undefined);
  });

  it("an http-fault releases the requests that it is delaying when it ends", async () => {
    await client.inject({ type: "http-fault", target: "pod/server", port: 8080, delayMs: 3_600_000 });
    const response = inClient("wget -S -O /dev/null server:8080");
    await eventually("a hit", async () => Number((await hits())[0]) > 0);
    await client.clear({});
    expect(await response).toContain("200 OK");
  });

  it("faults on a pod with a sidecar reach a container that was down, and a pause ends when one container exits", async () => {
    const loop = ["/busybox", "sh", "-c", "while :; do echo 2>&1 > /data/file && echo written; /busybox sleep 0.1; done"];
    await start("pair", specOf({ app: loop, sidecar: loop }, {}));
    const target = "pod/pair";
    const inApp = async (script: string): Promise<string> =>
      (await lab.kubectl(["exec", "pair", "-c", "app", "--", "/busybox", "sh", "-c", `exec 2>&1; ${script}`])).stdout;
    const whileDown = async (fault: Fault): Promise<string> => {
      const { id: hold = "" } = await client.inject({ type: "kill", target, container: "app", hold: true });
      const { id = "" } = await client.inject(fault);
      await eventually("its idle time", async () => Number((await client.faults({ ids: [id] }))[0]?.idleMs) > 0);
      await client.clear({ ids: [hold] });
      return id;
    };
    await whileDown({ type: "io-fault", target, error: "full" });
    await eventually("a failed write", async () => /No space left/.test(await inApp("echo > /data/other")));
    await client.clear({});
    const id = await whileDown({ type: "pause", target });
    await eventually("the app to be paused", async () => /stopped/.test(await inApp("cat /proc/1/status")));
    await client.inject({ type: "kill", target, container: "app" });
    const ended = await eventually("its end", async () => (await client.faults({ ids: [id], includeEnded: true }))[0]?.endMessage);
    expect(ended).toContain("its container app has exited");
    await lab.must(["delete", "pod", "pair"]);
  });

  it.each([false, true])("an io-fault and a clock-skew affect the startup of a restarted container (terminal: %s)", async (tty) => {
    const first = ["/busybox", "sh", "-c", "exec 2>&1; /busybox date +%Y; echo > /data/file; echo started; exec /busybox sleep 3600"];
    const spec = specOf({ app: first }, {}) as { containers: object[] };
    await start("quick", { ...spec, containers: [{ ...spec.containers[0], tty, stdin: tty, securityContext: { runAsUser: 1000 } }] });
    const [target, yearMs] = ["pod/quick", 366 * 24 * 3_600_000];
    await client.inject({ type: "io-fault", target, error: "full" });
    await client.inject({ type: "clock-skew", target, skewMs: 10 * yearMs });
    await client.inject({ type: "kill", target });
    await lab.must(["wait", "--for=jsonpath={.status.containerStatuses[0].restartCount}=1", "--timeout=200s", target]);
    const log = await eventually("its start", async () => /.*started/s.exec(await lab.must(["logs", target]))?.[0]);
    expect(Number.parseInt(log, 10)).toBeGreaterThanOrEqual(new Date().getFullYear() + 10);
    expect(log).toContain("No space left");
    await lab.must(["delete", target]);
  });

  it("a kill with deletion gives the program no SIGTERM first", async () => {
    chmodSync(programs, 0o777);
    const script = "trap 'echo > /test/term' TERM; echo > /test/trapped; while :; do /busybox sleep 1 & wait; done";
    await start("graceful", specOf({ app: ["/busybox", "sh", "-c", script] }, {}));
    await eventually("its handler", () => existsSync(`${programs}/trapped`));
    await client.inject({ type: "kill", target: "pod/graceful", deletePod: true });
    expect(await lab.must(["get", "--ignore-not-found", "pod/graceful"])).toBe("");
    expect(existsSync(`${programs}/term`)).toBe(false);
  });

  it("a partition follows a replaced peer, and its record says why it ended", async () => {
    const reach = (): Promise<string> => inClient("timeout 1 nc server 8080 < /dev/null && echo reached");
    await start("lonely", talker());
    await client.inject({ type: "partition", target: "pod/client", from: "pod/server" });
    await client.inject({ type: "partition", target: "pod/lonely" });
    await lab.must(["delete", "pods", "server", "lonely"]);
    await start("server", talker());
    await eventually("a packet to the new peer", async () => !(await reach()).includes("reached") && Number((await hits())[0]) > 0);
    expect(await reach()).not.toContain("reached");
    const reader = new Reader(lab);
    try {
      expect(await reader.type("lenj faults --all")).toMatch(/partition +pod\/default\/lonely .* after [\d.]+ s: .*pod.* 0 packets/);
    } finally {
      await reader.close();
    }
    await client.clear({});
    await eventually("the new peer", async () => (await reach()) === "reached");
  });

  it("a clock-skew leaves the waits of C, Go, Java, Python and Node.js at their length", async () => {
    const cwd = `${programs}/waits`;
    const build = "gcc -static -pthread -o c waits.c && go build -o go waits.go && javac Waits.java";
    expect(await run("sh", ["-c", build], { cwd })).toMatchObject({ code: 0 });
    const commands = {
      c: ["/test/waits/c"],
      go: ["/test/waits/go"],
      java: [realpathSync(findProgram("java") as string), "-cp", "/test/waits", "Waits"],
      python: ["/usr/bin/python3", "/test/waits/waits.py"],
      node: [process.execPath, "/test/waits/waits.mjs"],
    };
    const system = ["/usr", "/lib", "/lib64", "/etc", process.execPath];
    await start("waits", specOf(commands, Object.fromEntries(system.map((path) => [path, path]))));
    for (const hours of [1, -1, 0]) {
      if (hours !== 0) await client.inject({ type: "clock-skew", target: "pod/waits", skewMs: hours * 3_600_000 });
      for (const name of Object.keys(commands)) {
        // The log's timestamps are from the true clock. A program that hangs prints no rounds, and one that spins prints them too quickly.
        await eventually(`four rounds of ${name} at ${hours} h`, async () => {
          const lines = (await lab.must(["logs", "waits", "-c", name, "--timestamps", "--tail=5"])).trim().split("\n");
          const rounds = lines.map((line) => line.split(" ")).map(([at = "", own]) => [Date.parse(at), Number(own) * 1_000] as const);
          const isShifted = rounds.every(([trueMs, ownMs]) => Math.abs(ownMs - trueMs - hours * 3_600_000) < 60_000);
          return rounds.length === 5 && isShifted && Number(rounds[4]?.[0]) - Number(rounds[0]?.[0]) > 1_000;
        });
      }
      await client.clear({});
    }
  });
}, ["busybox", "go", "java", "python", "gcc", "linuxX64"]);
