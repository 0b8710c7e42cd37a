// The lab API of a namespaces lab: the contract of every backend, who may call it, and the commands that are its clients.
import { readFileSync } from "node:fs";
import { Client, credentials, type MethodDefinition, type ServiceError, status } from "@grpc/grpc-js";
import { type LabClient, storeAddress, storePorts } from "@lenj/lab";
import { connectLab, descendantsOf, readLab, readLabPid } from "@lenj/lab/drivers";
import { contract, type Probe } from "@lenj/lab/testing";
import { LabServiceService as methods } from "@lenj/proto/lab";
import { describeLab, eventually, Lab, run } from "./lab.js";

describeLab("the lab API", () => {
  let lab: Lab;
  let client: LabClient;
  const node = "node-1";
  const kubelet = `${node}/kubelet`;

  beforeAll(async () => {
    lab = await Lab.own("--compact", "--nodes", "1");
    client = await connectLab(readLab(lab.state));
  }, 240_000);

  afterAll(async () => {
    client?.close();
    await lab?.down();
  }, 120_000);

  const pidOf = (name: string): Promise<number> => eventually(`${name} to run`, async () => (await lab.process(name)).pid ?? undefined);
  const onNode = async (...command: string[]): Promise<string> => {
    const { code, stdout, stderr } = await run("nsenter", [`--target=${await pidOf(kubelet)}`, "--net", "--", ...command]);
    if (code !== 0) throw new Error(stderr);
    return stdout;
  };
  /** Of a TCP connection from the node to the store; Infinity if there is none within 2 s. */
  const connectMs = async (): Promise<number> => {
    const script = `const start = performance.now(), end = (ms) => { console.log(ms); process.exit(); };
        require("net").connect(${storePorts.client}, "${storeAddress(1)}", () => end(performance.now() - start)).on("error", () => end(Infinity));
        setTimeout(end, 2000, Infinity);`;
    return Number(await onNode(process.execPath, "-e", script));
  };
  const isUnreachable = async (): Promise<boolean> => (await connectMs()) === Number.POSITIVE_INFINITY;
  const procFile = (pid: number, name: string): string => readFileSync(`/proc/${pid}/${name}`, "utf8");
  const runs = async (text: string): Promise<boolean> =>
    descendantsOf(readLabPid(readLab(lab.state)) as number).some(({ pid }) => procFile(pid, "cmdline").includes(text));
  const probes: Probe[] = [
    { fault: { type: "partition", target: node, from: "store-1" }, isInEffect: isUnreachable },
    { fault: { type: "loss", target: node, lossPercent: 100 }, isInEffect: isUnreachable },
    { fault: { type: "delay", target: node, delayMs: 200 }, isInEffect: async () => (await connectMs()) >= 400 },
    {
      fault: { type: "bandwidth", target: node, rateBits: 1e6 },
      isInEffect: async () => (await onNode("tc", "qdisc", "show")).includes("rate 1Mbit"),
    },
    { fault: { type: "stress", target: node, memoryBytes: 2 ** 24 }, isInEffect: () => runs("stress.js") },
    { fault: { type: "clock-skew", target: kubelet, skewMs: -5_000 }, isInEffect: () => runs("--clock-speed=") },
    {
      fault: { type: "io-fault", target: "store-1", delayMs: 5 },
      isInEffect: async () => !procFile(await pidOf("store-1"), "status").includes("TracerPid:\t0\n"),
    },
    {
      fault: { type: "throttle", target: kubelet },
      isInEffect: async () => (await lab.must(["get", "flowschemas", "-l", "lenj.dev/fault", "-o", "name"])) !== "",
    },
  ];

  /** Calls the address of `lenj env` with the certificate of `user`, or with none. */
  async function call<Request, Response>(
    user: string | undefined,
    { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const read = (file: string): Buffer => readFileSync(`${lab.state}/pki/${file}`);
    const tls = credentials.createSsl(read("ca.crt"), ...(user === undefined ? [] : [read(`${user}.key`), read(`${user}.crt`)]));
    const address = (await lab.shell('printf %s "$LENJ_LAB_GRPC"')).stdout;
    expect(address).toMatch(/^127\.0\.0\.1:\d+$/);
    const options = { "grpc.enable_http_proxy": 0, "grpc.ssl_target_name_override": "localhost" };
    const caller = new Client(address, tls, options);
    return await new Promise<Response>((resolve, reject) =>
      caller.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error: ServiceError | null, response) =>
        error === null ? resolve(response as Response) : reject(error),
      ),
    ).finally(() => caller.close());
  }

  it("saves, lists and deletes a snapshot", async () => {
    const saved = await client.saveSnapshot("first");
    expect(await client.listSnapshots()).toEqual([saved]);
    expect(await lab.mustLenj("snapshot", "list")).toContain("first");
    await client.deleteSnapshot("first");
    expect(await client.listSnapshots()).toEqual([]);
  }, 120_000);

  it.each(contract)("$name", ({ run }) => run({ lab: client, process: kubelet, node, probes }), 180_000);

  const stateOf = async (name: string): Promise<unknown> => (await client.status()).processes.find((one) => one.name === name)?.state;
  const isOff = async (): Promise<boolean> => (await client.status()).nodes[0]?.power === "off";
  const lasting: Probe[] = [
    ...probes,
    { fault: { type: "kill", target: kubelet, hold: true }, isInEffect: async () => (await stateOf(kubelet)) !== "running" },
    {
      fault: { type: "pause", target: kubelet },
      isInEffect: async () => procFile(await pidOf(kubelet), "status").includes("State:\tT"),
    },
    { fault: { type: "power-off", target: node }, isInEffect: isOff },
  ];
  // All pairs take ten minutes, so by default each type meets only the next one.
  const pairs = lasting.flatMap((older, at) =>
    (process.env["LENJ_E2E_ALL_PAIRS"] === "1" ? lasting : [lasting[(at + 1) % lasting.length] as Probe]).map(
      (newer) => [older.fault.type, newer.fault.type, older, newer] as const,
    ),
  );

  it.each(pairs)(
    "when %s ends, a newer %s is in effect unless its record says otherwise",
    async (_, __, older, newer) => {
      const untilEffect = ({ fault, isInEffect }: Probe, expected: boolean): Promise<unknown> =>
        eventually(`the effect of ${fault.type} to be ${expected}`, async () => (await isInEffect()) === expected);
      const activeIDs = async (): Promise<string[]> => (await client.faults()).map(({ id }) => id);
      await eventually("the kubelet", async () => (await stateOf(kubelet)) === "running");
      try {
        const { id: olderID = "" } = await client.inject(older.fault);
        // A process that is down cannot have every fault.
        const { id = "" } = await client.inject(newer.fault).catch((error: Error) => {
          expect([older.fault.type, error.message]).toEqual([
            expect.stringMatching(/kill|power-off/),
            expect.stringMatching(/not running|off/),
          ]);
          return { id: "" };
        });
        await client.clear({ ids: (await activeIDs()).filter((one) => one === olderID) });
        await eventually("the record to match the effect", async () => (await activeIDs()).includes(id) === (await newer.isInEffect()));
        // The end of a skew restarts the process.
        const isInterrupted = older.fault.type === "clock-skew" && newer.fault.type === "pause";
        expect(await activeIDs()).toEqual(id === "" || isInterrupted ? [] : [id]);
      } finally {
        await client.clear({});
      }
      for (const probe of [older, newer]) await untilEffect(probe, false);
    },
    240_000,
  );

  it("a held process stays down through a power cycle, and starts with its node if its hold has ended meanwhile", async () => {
    await client.inject({ type: "kill", target: kubelet, hold: true });
    await client.inject({ type: "power-off", target: node });
    await client.clear({ types: ["power-off"] });
    expect([await isOff(), (await lab.process(kubelet)).pid]).toEqual([false, null]);
    await client.inject({ type: "power-off", target: node });
    expect(await client.clear({ types: ["kill"] })).toHaveLength(1);
    await client.clear({});
    await pidOf(kubelet);
  }, 240_000);

  it("has commands that inject, list and clear faults, and streams their events", async () => {
    const events = client.events({ follow: true });
    expect(await lab.mustLenj("delay", node, "5ms", "--for", "1h")).toBe("node-1 has 5 ms of network delay (for 3600 s)\n");
    for await (const { code, text } of events) if (code === "fault-injected" && text.startsWith("has 5 ms")) break;
    await lab.mustLenj("partition", node, "store-1", "--one-way");
    await lab.mustLenj("clock-skew", kubelet, "-2s");
    const [, id = ""] = /^(\d+) +delay +node-1 /m.exec(await lab.mustLenj("faults")) ?? [];
    expect(await lab.mustLenj("clear", id)).toBe("node-1 has no network delay any more\n");
    expect(JSON.parse(await lab.status("-o", "json"))).toMatchObject({
      cuts: [[node, "store-1", "one-way"]],
      links: [],
      hardships: [[kubelet, "has a clock that is 2 s behind"]],
    });
    await lab.mustLenj("clear", "--all");
    expect(await lab.mustLenj("faults")).toBe("No faults\n");
    expect(await lab.lenj("loss", node, "120%")).toMatchObject({ code: 1, stderr: expect.stringContaining("from 0 to 100") });
  }, 120_000);

  it("sums the faults of a link, and throttles a process", async () => {
    await lab.mustLenj("delay", node, "5ms");
    await lab.mustLenj("loss", node, "1%");
    await lab.mustLenj("bandwidth", node, "10mbit");
    expect((await client.status()).links).toEqual([{ host: node, delayMs: 5, lossPercent: expect.closeTo(1), rateBits: 1e7 }]);
    expect(await lab.mustLenj("throttle", kubelet)).toContain(`${kubelet} is throttled`);
    await lab.mustLenj("clear", "--all");
    expect(await client.faults()).toEqual([]);
    expect((await client.status()).links).toEqual([]);
  }, 120_000);

  it("serves administrators on 127.0.0.1 while the api-server is down, and nobody else", async () => {
    const kill = { fault: { target: "apiserver-1", type: { $case: "kill", value: { hold: true } } }, dryRun: false } as const;
    await expect(call(undefined, methods.injectFault, kill)).rejects.toMatchObject({ code: status.UNAVAILABLE });
    await expect(call("scheduler", methods.injectFault, kill)).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
    await expect(call(node, methods.getStatus, {})).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
    expect(await client.faults()).toEqual([]);

    await call("admin", methods.injectFault, kill);
    await eventually("the api-server to be down", async () => !(await call("admin", methods.getStatus, {})).apiAnswers);
    const { changes } = await call("admin", methods.clearFaults, { ids: [], types: ["kill"], all: false });
    expect(changes).toMatchObject([{ subject: "apiserver-1" }]);
  }, 120_000);
}, ["strace"]);
