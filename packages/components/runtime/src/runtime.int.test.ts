import { execFile, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@lenj/base";
import { describeNeeding, eventually } from "@lenj/base/testing";
import {
  ContainerConfig,
  ContainerState,
  LinuxContainerResources,
  NamespaceMode,
  PodSandboxConfig,
  PodSandboxState,
} from "@lenj/proto/cri";
import { observeNodePrivileges } from "./drivers/host/node-facts.js";
import { ImageStore } from "./drivers/images/image-store.js";
import { Launcher } from "./drivers/launcher/launcher.js";
import { busyboxLayer } from "./testing/busybox-image.js";
import { type CRIClient, call, connectCRI } from "./testing/cri-client.js";
import { createTestNode, startLenjRuntime, type TestNode } from "./testing/node-harness.js";
import { TestRegistry } from "./testing/test-registry.js";

const tellProgram = `const socket = require("dgram").createSocket("udp4"); socket.bind(40053, () => socket.send("?", 5353, "127.0.0.1", () => socket.close()))`;
/** Has every character that is special in the mount options of overlayfs. */
const rootName = "Example, Inc: a\\b";
describeNeeding(["root", "ip", "nft", "busybox"], "runtime on a node of namespaces", () => {
  let node: TestNode;
  let client: CRIClient;
  let count = 0;
  const sandboxConfig = (): PodSandboxConfig =>
    PodSandboxConfig.fromPartial({
      metadata: { name: `pod-${++count}`, uid: `uid-${count}`, namespace: "default", attempt: 0 },
      hostname: `pod-${count}`,
      logDirectory: join(node.directory, "logs", `pod-${count}`),
      linux: { cgroupParent: node.cgroupParent, securityContext: { namespaceOptions: { pid: NamespaceMode.CONTAINER } } },
    });
  const run = async (config = sandboxConfig()): Promise<{ id: string; config: PodSandboxConfig }> => {
    const { podSandboxId } = await call(client.runtime, client.runtime.runPodSandbox, { config, runtimeHandler: "" });
    return { id: podSandboxId, config };
  };
  const start = async (sandbox: { id: string; config: PodSandboxConfig }, command: string[], extra: object = {}): Promise<string> => {
    const name = `c-${++count}`;
    const config = ContainerConfig.fromPartial({
      metadata: { name, attempt: 0 },
      image: { image: "busybox" },
      command,
      logPath: `${name}.log`,
      linux: { securityContext: { namespaceOptions: { pid: NamespaceMode.CONTAINER } } },
      ...extra,
    });
    const { containerId } = await call(client.runtime, client.runtime.createContainer, {
      podSandboxId: sandbox.id,
      config,
      sandboxConfig: sandbox.config,
    });
    await call(client.runtime, client.runtime.startContainer, { containerId });
    return containerId;
  };
  const status = async (containerId: string) =>
    (await call(client.runtime, client.runtime.containerStatus, { containerId, verbose: false })).status;
  const exited = (id: string) =>
    eventually("container exit", async () => {
      const current = await status(id);
      return current?.state === ContainerState.CONTAINER_EXITED ? current : undefined;
    });
  const logOf = async (id: string) => readFileSync((await status(id))?.logPath ?? "", "utf8");
  const textOf = (log: string): string =>
    log
      .split("\n")
      .filter((line) => line !== "")
      .map((line) => line.split(" ").slice(3).join(" "))
      .join("\n");
  const exec = (containerId: string, cmd: string[], timeout = 0n) =>
    call(client.runtime, client.runtime.execSync, { containerId, cmd, timeout });

  beforeAll(async () => {
    const registry = new TestRegistry();
    await registry.listen();
    await registry.add({
      name: "library/busybox:latest",
      layers: [busyboxLayer(), [{ header: { name: "tmp/.wh.nothing" } }]],
      config: { Env: ["FROM_IMAGE=yes"], Cmd: ["sh"] },
    });
    await registry.add({
      name: "library/no-interpreter:latest",
      layers: [[{ header: { name: "usr/bin/app", mode: 0o755 }, content: "#!/bin/absent\n" }]],
      config: { Entrypoint: ["app"] },
    });
    await registry.add({
      name: "library/volume:latest",
      layers: [busyboxLayer(), [{ header: { name: "db/data/seed" } }]],
      config: { Volumes: { "/db/data": {} } },
    });
    await registry.add({
      name: "library/deep:latest",
      layers: [
        [...busyboxLayer(), { header: { name: "data/hidden" } }, { header: { name: "current", type: "symlink", linkname: "/data" } }],
        [{ header: { name: "data/.wh..wh..opq" } }, { header: { name: "etc/passwd" }, content: "bob:x:7:7::/:/bin/sh\n" }],
        ...Array.from({ length: 125 }, (_, at) => [
          { header: { name: `data/${at}` } },
          { header: { name: "top", uid: 7, mode: 0o600 }, content: `${at}\n` },
        ]),
      ],
      config: { User: "bob" },
    });
    // The node has no network of the host's: the image is pulled outside of it, into the same directories.
    node = await createTestNode((test) => startLenjRuntime(`--root=${join(test.directory, rootName)}`)(test));
    const privileges = observeNodePrivileges();
    const root = join(node.directory, rootName);
    const launcher = new Launcher(join(node.directory, "outside"), privileges.architecture);
    // As the runtime itself will: the same index and store.
    const userName = createHash("sha256").update(root).digest("hex").slice(0, 16);
    const images = new ImageStore({
      indexDirectory: root,
      storeDirectory: join(root, "images"),
      userName,
      mirrors: [registry.url],
      privileges,
      launcher,
      logger: silentLogger,
    });
    for (const name of ["busybox", "no-interpreter", "volume", "deep"]) await images.pull(name, undefined, new AbortController().signal);
    launcher.close();
    await registry.close();
    await node.startRuntime();
    client = connectCRI(node.socket);
  }, 60_000);

  afterAll(async () => {
    for (const { id } of (await call(client.runtime, client.runtime.listPodSandbox, { filter: undefined })).items)
      await call(client.runtime, client.runtime.removePodSandbox, { podSandboxId: id });
    client.close();
    await node.close();
  }, 60_000);

  it("stacks 127 layers as a root and as image volumes, also for a pod with its own users", async () => {
    const image = { image: "deep" };
    const ownIDs = [{ containerId: 0, hostId: 200_000, length: 65_536 }];
    for (const ids of observeNodePrivileges().shiftsOwners ? [[], ownIDs] : [[]]) {
      const usernsOptions = { mode: ids.length > 0 ? NamespaceMode.POD : NamespaceMode.NODE, uids: ids, gids: ids };
      const linux = { cgroupParent: node.cgroupParent, securityContext: { namespaceOptions: { usernsOptions } } };
      const sandbox = await run(PodSandboxConfig.fromPartial({ ...sandboxConfig(), linux }));
      const mounts = Object.entries({ "/all": "", "/part": "current", "/file": "top" }).map(([containerPath, imageSubPath]) => ({
        containerPath,
        image,
        imageSubPath,
        uidMappings: ids,
        gidMappings: ids,
      }));
      const script =
        "id -u; cat /top /all/top /file; for d in /data /all/data /part; do ls $d | wc -l; done; touch /all/top 2>&- || echo ro";
      const id = await start(sandbox, ["sh", "-c", script], { image, mounts });
      await exited(id);
      expect(textOf(await logOf(id)).split("\n")).toEqual(["7", "124", "124", "124", "125", "125", "125", "ro"]);
    }
    expect(readFileSync(`/proc/${node.initPID}/mounts`, "utf8")).not.toContain(`overlay ${node.directory}`);
  }, 60_000);

  it("runs a container to its end: log, exit code, environment, user", async () => {
    const sandbox = await run();
    const id = await start(sandbox, ["sh", "-c", "echo out $FROM_IMAGE $HOSTNAME; id; echo err >&2; exit 7"], {
      linux: {
        securityContext: {
          runAsUser: { value: 1000n },
          namespaceOptions: { pid: NamespaceMode.CONTAINER },
          seccomp: { profileType: 0, localhostRef: "" },
          noNewPrivs: true,
        },
      },
    });
    const end = await exited(id);
    expect({ code: end.exitCode, reason: end.reason }).toEqual({ code: 7, reason: "Error" });
    const log = await logOf(id);
    expect(log).toMatch(/^\d{4}-\d\d-\d\dT[\d:]+(\.\d+)?Z stdout F out yes pod-/);
    expect(textOf(log).split("\n").sort()).toEqual(
      ["err", `out yes ${sandbox.config.hostname}`, "uid=1000(alice) gid=1000(alice) groups=44(video),1000(alice)"].sort(),
    );
  }, 30_000);

  it("leaves nothing in the writable layer of a container that has written nothing", async () => {
    const mounts = [{ hostPath: join(node.directory, "shared"), containerPath: "/var/lib/data" }];
    const id = await start(await run(), ["sh", "-c", "cat /etc/hostname; stat -c %d /bin/busybox /etc /var/lib | uniq | wc -l"], {
      mounts,
    });
    await exited(id);
    expect(textOf(await logOf(id))).toMatch(/^pod-\d+\n1$/);
    expect(readdirSync(join(node.directory, rootName, "containers", id, "upper"))).toEqual([]);
  }, 30_000);

  it("execs with exit codes, timeouts and missing programs", async () => {
    const id = await start(await run(), ["sleep", "1000"]);
    // A year is more than a timer of Node.js holds.
    const answer = await exec(id, ["sh", "-c", "echo hi; echo no >&2; exit 3"], 31_536_000n);
    expect({ code: answer.exitCode, out: String(answer.stdout), err: String(answer.stderr) }).toEqual({
      code: 3,
      out: "hi\n",
      err: "no\n",
    });
    await expect(exec(id, ["sleep", "100"], 1n)).rejects.toMatchObject({ code: 4 });
    await expect(exec(id, ["nonsense"])).rejects.toMatchObject({
      code: 2,
      details: expect.stringContaining('exec: "nonsense": executable file not found in $PATH'),
    });
  }, 30_000);

  it("answers a command that cannot be executed with StartError and 128", async () => {
    const sandbox = await run();
    await expect(start(sandbox, ["/no/such"])).rejects.toMatchObject({ code: 2 });
    const { containers } = await call(client.runtime, client.runtime.listContainers, {
      filter: { id: "", state: undefined, podSandboxId: sandbox.id, labelSelector: {} },
    });
    expect(await status(containers[0]?.id ?? "")).toMatchObject({ exitCode: 128, reason: "StartError", startedAt: 0n });
  }, 30_000);

  it("takes an executable that is found, but which the kernel refuses, for a process that failed", async () => {
    const [sandbox, image] = [await run(), { image: "no-interpreter" }];
    const id = await start(sandbox, [], { image, args: ["--verbose"] });
    expect(await status(id)).toMatchObject({ exitCode: 255, reason: "Error", image: { image: "docker.io/library/no-interpreter:latest" } });
    expect(textOf(await logOf(id))).toMatch(/^exec \/usr\/bin\/app: no such file or directory/);
    const running = await start(sandbox, ["sleep", "1000"]);
    await exec(running, ["sh", "-c", "echo true > /bin/text; chmod +x /bin/text"]);
    const { exitCode, stderr } = await exec(running, ["text"]);
    expect([exitCode, Buffer.from(stderr).toString()]).toEqual([255, "exec /bin/text: exec format error\n"]);
  }, 30_000);

  it("shows an image's volume, not the pod's, where the pod mounts its parent", async () => {
    const hostPath = join(node.directory, "parent");
    mkdirSync(join(hostPath, "data"), { recursive: true });
    const mounts = [{ containerPath: "/db", hostPath }];
    const id = await start(await run(), ["sh", "-c", "touch /db/data/new; ls /db/data"], { image: { image: "volume" }, mounts });
    await exited(id);
    expect([textOf(await logOf(id)), readdirSync(join(hostPath, "data"))]).toEqual(["new\nseed", []]);
  }, 30_000);

  it("sends the stop signal once", async () => {
    const containerId = await start(await run(), ["sh", "-c", "trap 'echo term' TERM; echo up; while :; do sleep 0.1; done"]);
    const stop = (timeout: bigint) => call(client.runtime, client.runtime.stopContainer, { containerId, timeout });
    await eventually("the trap", async () => (await logOf(containerId)).includes("up"));
    const first = stop(20n);
    await eventually("the signal", async () => (await logOf(containerId)).includes("term"));
    await Promise.all([first, stop(1n)]);
    expect(textOf(await logOf(containerId))).toBe("up\nterm");
  }, 30_000);

  it("fails the start in a relative working directory", async () => {
    await expect(start(await run(), ["true"], { workingDir: "app" })).rejects.toThrow("Cwd must be an absolute path");
  }, 30_000);

  it("fails the start for a variable with a NUL, and the creation for a target that has exited", async () => {
    const sandbox = await run();
    await expect(start(sandbox, ["true"], { envs: [{ key: "A", value: Buffer.from("\0") }] })).rejects.toThrow("contains nul byte");
    const filter = { id: "", state: undefined, podSandboxId: sandbox.id, labelSelector: {} };
    const list = async () => (await call(client.runtime, client.runtime.listContainers, { filter })).containers;
    const namespaceOptions = { pid: NamespaceMode.TARGET, targetId: (await list())[0]?.id };
    await expect(start(sandbox, ["true"], { linux: { securityContext: { namespaceOptions } } })).rejects.toThrow(
      "in state CONTAINER_EXITED",
    );
    expect(await list()).toHaveLength(1);
  }, 30_000);

  it("names the command, not the first argument, when it is not found", async () => {
    await expect(start(await run(), ["absent"], { args: ["--verbose"] })).rejects.toMatchObject({
      details: 'unable to start container process: exec: "absent": executable file not found in $PATH',
    });
  }, 30_000);

  it("stops with the signal, and with SIGKILL after the grace", async () => {
    const sandbox = await run();
    const polite = await start(sandbox, ["sh", "-c", "trap 'exit 5' TERM; while :; do sleep 0.1; done"]);
    const deaf = await start(sandbox, ["sleep", "1000"]);
    await call(client.runtime, client.runtime.stopContainer, { containerId: polite, timeout: 20n });
    await call(client.runtime, client.runtime.stopContainer, { containerId: deaf, timeout: 1n });
    expect((await status(polite))?.exitCode).toBe(5);
    expect(await status(deaf)).toMatchObject({ exitCode: 137, reason: "Error" });
  }, 40_000);

  it("loses no output and no exit code when the runtime is killed", async () => {
    const sandbox = await run();
    const id = await start(sandbox, ["sh", "-c", "for i in $(seq 1 40); do echo line $i; sleep 0.05; done; exit 42"]);
    await eventually("first lines", async () => (await logOf(id)).includes("line 3\n"));
    const log = (await status(id))?.logPath ?? "";
    await node.killRuntime();
    await node.startRuntime();
    client.close();
    client = connectCRI(node.socket);
    expect((await exited(id)).exitCode).toBe(42);
    expect(textOf(readFileSync(log, "utf8"))).toBe(Array.from({ length: 40 }, (_, index) => `line ${index + 1}`).join("\n"));
    expect((await call(client.runtime, client.runtime.podSandboxStatus, { podSandboxId: sandbox.id, verbose: false })).status?.state).toBe(
      PodSandboxState.SANDBOX_READY,
    );
  }, 40_000);

  it("has each line in the log once and in order, however often the runtime is killed", async () => {
    const sandbox = await run();
    // Now and then a line in two pieces, so that some are unfinished when the runtime dies.
    const script = `i=0; while [ ! -e /stop ]; do i=$((i+1)); printf "line "; echo $i; [ $((i%50)) = 0 ] && echo $i >&2; [ $((i%500)) = 0 ] && sleep 0.01; done; printf end`;
    const id = await start(sandbox, ["sh", "-c", script]);
    const log = (await status(id))?.logPath ?? "";
    for (let round = 0; round < 4; round++) {
      const seen = statSync(log).size;
      await eventually("more lines", () => statSync(log).size > seen + 20_000 * round);
      await node.killRuntime();
      if (round === 2) renameSync(log, `${log}.1`);
      await node.startRuntime();
    }
    client.close();
    client = connectCRI(node.socket);
    await exec(id, ["touch", "/stop"]);
    expect((await exited(id)).exitCode).toBe(0);
    const entries = `${readFileSync(`${log}.1`, "utf8")}${readFileSync(log, "utf8")}`.split("\n").slice(0, -1);
    const texts = (stream: string): string[] =>
      entries.map((entry) => entry.split(" ")).flatMap(([, name, ...rest]) => (name === stream ? [rest.join(" ")] : []));
    const out = texts("stdout");
    expect(out.pop()).toBe("P end");
    expect(out.findIndex((text, index) => text !== `F line ${index + 1}`)).toBe(-1);
    expect(out.length).toBeGreaterThan(1_000);
    expect(texts("stderr")).toEqual(Array.from({ length: Math.floor(out.length / 50) }, (_, index) => `F ${(index + 1) * 50}`));
  }, 120_000);

  it("connects two pods", async () => {
    const server = await run();
    await start(server, ["sh", "-c", "echo from server | nc -l -p 8080"]);
    const ip =
      (await call(client.runtime, client.runtime.podSandboxStatus, { podSandboxId: server.id, verbose: false })).status?.network?.ip ?? "";
    const other = await start(await run(), ["sleep", "1000"]);
    const answer = await eventually("an answer", async () => {
      const { stdout } = await exec(other, ["sh", "-c", `nc -w 5 ${ip} 8080 </dev/null`]);
      return String(stdout) || undefined;
    });
    expect(answer).toBe("from server\n");
  }, 30_000);

  it("gives ports of the node to pods by address and protocol, also after a restart, and takes them back", async () => {
    const serve = async (answer: string, port: number, mapping: object) => {
      const portMappings = [{ protocol: 0, containerPort: port, hostPort: 5432, hostIp: "", ...mapping }];
      const sandbox = await run(PodSandboxConfig.fromPartial({ ...sandboxConfig(), portMappings }));
      // As a user that may not listen below 1024 on the node.
      await start(sandbox, ["sh", "-c", `while :; do echo ${answer} | nc -l -p ${port}; done`], {
        linux: { securityContext: { runAsUser: { value: 1000n }, namespaceOptions: { pid: NamespaceMode.CONTAINER } } },
      });
      return sandbox.id;
    };
    const ask = (address: string): string => {
      const [program = "", ...args] = [...node.enter, process.execPath, "-e", askProgram, address, "5432"];
      return spawnSync(program, args, { encoding: "utf8" }).stdout.trim();
    };
    const answers = (address: string, answer: string) => eventually(`${answer} at ${address}`, () => ask(address) === answer);
    const local = await serve("local", 80, { hostIp: "127.0.0.1" });
    await serve("other", 81, { hostIp: "127.0.0.2" });
    await answers("127.0.0.1", "local");
    await answers("127.0.0.2", "other");
    await node.killRuntime();
    spawnSync(node.enter[0] as string, [...node.enter.slice(1), "nft", "flush", "ruleset"]);
    expect(ask("127.0.0.1")).toBe("ECONNREFUSED");
    await node.startRuntime();
    await answers("127.0.0.1", "local");
    await call(client.runtime, client.runtime.stopPodSandbox, { podSandboxId: local });
    expect(ask("127.0.0.1")).toBe("ECONNREFUSED");
    await answers("127.0.0.2", "other");
  }, 60_000);

  it("brings a steady UDP sender to the pod that has a host port now", async () => {
    const [program = "", ...args] = [...node.enter, process.execPath, "-e", tellProgram];
    const tell = (): unknown => spawnSync(program, args);
    // Without such a rule the kernel tracks nothing.
    const track =
      "add table ip lenj-seen; add chain ip lenj-seen out { type nat hook output priority 0; }; add rule ip lenj-seen out ct state new accept";
    spawnSync(node.enter[0] as string, [...node.enter.slice(1), "nft", track]);
    tell();
    for (let turn = 0; turn < 2; turn += 1) {
      const portMappings = [{ protocol: 1, containerPort: 53, hostPort: 5353, hostIp: "" }];
      const sandbox = await run(PodSandboxConfig.fromPartial({ ...sandboxConfig(), portMappings }));
      const id = await start(sandbox, ["sleep", "1000"]);
      // Nobody listens; the pod's kernel counts what came.
      const unheard = async (): Promise<boolean> => /^Udp: 0 [1-9]/m.test(String((await exec(id, ["cat", "/proc/net/snmp"])).stdout));
      tell();
      await eventually("a datagram", unheard);
      await call(client.runtime, client.runtime.stopPodSandbox, { podSandboxId: sandbox.id });
    }
  }, 60_000);

  it("says OOMKilled when memory ran out", async () => {
    const resources = LinuxContainerResources.fromPartial({ memoryLimitInBytes: 16n * 1024n * 1024n });
    const id = await start(await run(), ["sh", "-c", "x=a; while :; do x=$x$x; done"], {
      linux: { resources, securityContext: { namespaceOptions: { pid: NamespaceMode.CONTAINER } } },
    });
    expect(await exited(id)).toMatchObject({ exitCode: 137, reason: "OOMKilled" });
  }, 30_000);

  it("gives a terminal", async () => {
    const id = await start(await run(), ["sh", "-c", "stty size; test -t 0 && echo terminal; ls -l /dev/console"], { tty: true });
    const end = await exited(id);
    expect(end.exitCode).toBe(0);
    expect(await logOf(id)).toContain("terminal");
  }, 30_000);

  it("streams exec over WebSocket v5 with half-close, and port-forward over v4", async () => {
    const pod = await run();
    const id = await start(pod, ["sh", "-c", "while :; do echo pong | nc -l -p 9000; done"]);
    const { url } = await call(client.runtime, client.runtime.exec, {
      containerId: id,
      cmd: ["sh", "-c", "cat; exit 3"],
      tty: false,
      stdin: true,
      stdout: true,
      stderr: true,
    });
    const answer = await converse(node, url, "v5.channel.k8s.io", [
      [0, "hello"],
      [255, "\0"],
    ]);
    expect(answer[1]).toBe("hello");
    expect(JSON.parse(answer[3] ?? "")).toMatchObject({
      status: "Failure",
      reason: "NonZeroExitCode",
      details: { causes: [{ reason: "ExitCode", message: "3" }] },
    });
    await expect(converse(node, url, "v5.channel.k8s.io", [])).rejects.toThrow("404");
    const terminal = await call(client.runtime, client.runtime.exec, {
      containerId: id,
      // Sizes and input are separate streams, so either may arrive first.
      cmd: ["sh", "-c", "read x; until stty size 2>&1 | grep -q 33; do sleep 0.05; done; stty size; tty"],
      tty: true,
      stdin: true,
      stdout: true,
      stderr: false,
    });
    expect(
      (
        await converse(node, terminal.url, "v4.channel.k8s.io", [
          [4, '{"Width":120,"Height":33}'],
          [0, "go\r"],
        ])
      )[1],
    ).toMatch(/33 120\r\n/);
    const forward = await call(client.runtime, client.runtime.portForward, { podSandboxId: pod.id, port: [9000, 9001] });
    const forwarded = await converse(node, forward.url, "v4.channel.k8s.io", []);
    expect(forwarded[0]).toBe("\x28\x23pong\n");
    expect(forwarded[3]).toContain("connection refused");
  }, 40_000);

  it("attaches: output to the client, input to the container, its end to both", async () => {
    const id = await start(await run(), ["sh", "-c", "cat; echo done; sleep 0.2; exit 0"], { stdin: true, stdinOnce: true });
    const { url } = await call(client.runtime, client.runtime.attach, {
      containerId: id,
      stdin: true,
      tty: false,
      stdout: true,
      stderr: true,
    });
    const answer = await converse(node, url, "v5.channel.k8s.io", [
      [0, "typed\n"],
      [255, "\0"],
    ]);
    expect(answer[1]).toBe("typed\ndone\n");
    expect((await exited(id)).exitCode).toBe(0);
  }, 30_000);

  it("keeps limits, read-only roots, mounts and capabilities", async () => {
    const shared = join(node.directory, "given");
    mkdirSync(shared);
    const id = await start(
      await run(),
      [
        "sh",
        "-c",
        "touch /x || echo ro; echo data > /data/sub/f && grep CapEff /proc/self/status; cat /proc/1/comm; ls /sys/fs/cgroup | wc -l; echo no > /frozen/f || echo roMount; ls /dev",
      ],
      {
        mounts: [
          { containerPath: "/data/sub", hostPath: shared },
          { containerPath: "/frozen", hostPath: shared, readonly: true },
        ],
        linux: {
          securityContext: {
            readonlyRootfs: true,
            capabilities: { addCapabilities: ["NET_ADMIN"], dropCapabilities: ["ALL"] },
            maskedPaths: ["/proc/kcore", "/proc/missing"],
            readonlyPaths: ["/proc/sys"],
            namespaceOptions: { pid: NamespaceMode.CONTAINER },
          },
        },
      },
    );
    expect((await exited(id)).exitCode).toBe(0);
    const text = textOf(await logOf(id));
    expect(text).toContain("ro\n");
    expect(text).toContain("roMount");
    expect(text).toContain("0000000000001000");
    expect(readFileSync(join(shared, "f"), "utf8")).toBe("data\n");
  }, 30_000);

  it("removes everything of a pod, twice", async () => {
    const pod = await run();
    await start(pod, ["sleep", "1000"]);
    for (let time = 0; time < 2; time++) {
      await call(client.runtime, client.runtime.stopPodSandbox, { podSandboxId: pod.id });
      await call(client.runtime, client.runtime.removePodSandbox, { podSandboxId: pod.id });
    }
    await expect(call(client.runtime, client.runtime.podSandboxStatus, { podSandboxId: pod.id, verbose: false })).rejects.toMatchObject({
      code: 5,
    });
  }, 30_000);
});

/** Sends messages on a stream from inside the node and gathers what comes back by channel, until the server closes. */
function converse(node: TestNode, url: string, protocol: string, messages: [number, string][]): Promise<Record<number, string>> {
  const script = `import { WebSocket } from "ws";
const s = new WebSocket(process.argv[1].replace("http", "ws"), process.argv[2]); const out = {};
s.on("message", (d) => { out[d[0]] = (out[d[0]] ?? "") + d.subarray(1).toString("latin1"); });
s.on("open", () => { for (const [c, t] of JSON.parse(process.argv[3])) s.send(Buffer.concat([Buffer.of(c), Buffer.from(t)])); });
s.on("close", () => console.log(JSON.stringify(out))); s.on("error", (e) => { console.error(e.message); process.exit(1); });`;
  return new Promise((resolve, reject) => {
    execFile(
      "nsenter",
      [
        "--target",
        String(node.initPID),
        "--net",
        "--",
        process.execPath,
        "--input-type=module",
        "-e",
        script,
        url,
        protocol,
        JSON.stringify(messages),
      ],
      { timeout: 15_000 },
      (error, stdout, stderr) =>
        error === null ? resolve(JSON.parse(stdout) as Record<number, string>) : reject(new Error(stderr || error.message)),
    );
  });
}

const askProgram = `
const socket = require("node:net").connect({ host: process.argv[1], port: Number(process.argv[2]), timeout: 2000 });
socket.on("data", (data) => { process.stdout.write(data); process.exit(); }).on("error", (error) => console.log(error.code)).on("timeout", () => { console.log("TIMEOUT"); process.exit(); });`;
