// Every method of the lab API, called by plain @grpc/grpc-js with the .proto files. A method without a case fails the test.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Client, type ClientDuplexStream, credentials, status } from "@grpc/grpc-js";
import { loadFileDescriptorSetFromBuffer, loadSync, type MethodDefinition, type ServiceDefinition } from "@grpc/proto-loader";
import { describeLab, eventually, Lab, repository } from "./lab.js";

type Method = MethodDefinition<object, object>;
type Stream = ClientDuplexStream<object, object>;

const service = "lenj.lab.v1.LabService";
const files = ["lenj/lab/v1/lab.proto", "grpc/reflection/v1/reflection.proto"];
const declared = loadSync(files, { includeDirs: [`${repository}proto`], arrays: true, longs: Number });
const methods = declared[service] as ServiceDefinition;
const reflection = (declared["grpc.reflection.v1.ServerReflection"] as ServiceDefinition)["ServerReflectionInfo"] as Method;

describeLab("a stock client of the lab API", () => {
  let lab: Lab;
  let address: string;
  const clients = new Map<string, Client>();
  const succeeded = new Set<string>();
  const node = "node-1";
  const proxy = `${node}/proxy`;

  /** On the wire, every shape of method is a stream in each direction. */
  function open({ path, requestSerialize, responseDeserialize }: Method, request: object, user = "admin"): Stream {
    const [ca, key, cert] = ["ca.crt", `${user}.key`, `${user}.crt`].map((file) => readFileSync(`${lab.state}/pki/${file}`));
    const options = { "grpc.enable_http_proxy": 0, "grpc.ssl_target_name_override": "localhost" };
    const client = clients.get(user) ?? new Client(address, credentials.createSsl(ca, key, cert), options);
    clients.set(user, client);
    const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    return stream.once("data", () => succeeded.add(path)).end(request);
  }
  const call = async <Response = object>(name: string, request: object = {}): Promise<Response> =>
    (await open(methods[name] as Method, request).toArray())[0];
  const inject = (type: string, target: string, parameters = {}, session?: string): Promise<{ id: string }> =>
    call("InjectFault", { spec: { type, target, parameters }, session });
  const faultIDs = async (): Promise<string[]> => (await call<{ faults: { id: string }[] }>("ListFaults")).faults.map(({ id }) => id);
  const untilReady = (): Promise<unknown> =>
    eventually("the lab to be ready", async () => (await call<{ isReady?: boolean }>("GetStatus")).isReady === true);

  beforeAll(async () => {
    lab = await Lab.own("--nodes", "1", "--store-replicas", "3");
    address = (await lab.shell('printf %s "$LENJ_LAB_GRPC"')).stdout;
  }, 240_000);

  afterAll(async () => {
    for (const client of clients.values()) client.close();
    await lab?.down();
  }, 120_000);

  it.each(["v1", "v1alpha"])("lists the services by reflection %s", async (version) => {
    const responses = await open({ ...reflection, path: reflection.path.replace("v1", version) }, { listServices: "*" }).toArray();
    expect(responses).toMatchObject([
      { listServicesResponse: { service: [{ name: "grpc.reflection.v1.ServerReflection" }, { name: service }] } },
    ]);
  });

  it("learns every method by reflection", async () => {
    const [{ fileDescriptorResponse }] = await open(reflection, { fileContainingSymbol: service }).toArray();
    // A FileDescriptorSet has the wire format of this response.
    const set = (declared["grpc.reflection.v1.FileDescriptorResponse"] as { serialize(message: object): Buffer }).serialize(
      fileDescriptorResponse,
    );
    expect(Object.keys(loadFileDescriptorSetFromBuffer(set)[service] ?? {})).toEqual(Object.keys(methods));
  });

  it("is refused by every method unless it is an administrator", async () => {
    for (const method of [reflection, ...Object.values(methods)])
      await expect(open(method, {}, "scheduler").toArray()).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  });

  it("observes the lab", async () => {
    expect(await call("GetStatus")).toMatchObject({ backend: "namespaces", isReady: true, labApi: address, nodes: [{ name: node }] });
    expect(await call("GetCapabilities")).toMatchObject({ backend: "namespaces", operations: expect.arrayContaining(["heal"]) });
    // The first call may start the counters.
    await eventually("a flow", async () =>
      (await call<{ flows: { source: string; bytes: number }[] }>("ListFlows")).flows.some(
        ({ source, bytes }) => source === node && bytes > 0,
      ),
    );
    const { entriesJson } = await call<{ entriesJson: string }>("ReadJournal", { process: "apiserver-1" });
    expect(JSON.parse(entriesJson)).not.toEqual([]);
    expect(await call("ReadMetrics", { process: "apiserver-1" })).toEqual({ text: expect.stringContaining("apiserver_request_total{") });
    await expect(call("SelectPods", { selector: "run=web" })).rejects.toMatchObject({ code: status.NOT_FOUND });
    await lab.must(["run", "web", "--image=lenj.local/web:1"]);
    await lab.must(["wait", "--for=condition=Ready", "pod/web", "--timeout=120s"]);
    expect(await call("SelectPods", { selector: "run=web" })).toEqual({ targets: ["pod/default/web"] });
    await lab.must(["delete", "pod", "web", "--now"]);
  }, 180_000);

  it.each([
    ["Resume", { target: proxy }, "pause", proxy, {}],
    ["Start", { target: proxy }, "kill", proxy, { hold: "true" }],
    ["Heal", { host: node }, "partition", node, { from: "store-1" }],
    ["PowerOn", { target: node }, "power-off", node, {}],
    ["ClearFaults", { types: ["delay"] }, "delay", node, { latency: "1ms" }],
  ])(
    "ends a fault with %s",
    async (method, request, type, target, parameters) => {
      const { id } = await inject(type, target, parameters);
      expect(await faultIDs()).toEqual([id]);
      expect(JSON.stringify(await call(method, request))).toContain(`"subject":"${target}"`);
      expect(await faultIDs()).toEqual([]);
      const events = await open(methods["WatchEvents"] as Method, { sinceMs: 0 }).toArray();
      expect(events.findLast(({ code }) => code === "fault-injected")).toMatchObject({ subject: target });
      await untilReady();
    },
    180_000,
  );

  it.each([
    ["InjectFault", { spec: { type: "delay", target: node, parameters: { latency: "soon" } } }, "INVALID_ARGUMENT"],
    ["InjectFault", { spec: { type: "unknown", target: node } }, "NOT_FOUND"],
    ["InjectFault", { spec: { type: "pause", target: "unknown" } }, "NOT_FOUND"],
    ["ClearFaults", {}, "INVALID_ARGUMENT"],
    ["ClearFaults", { ids: ["unknown"] }, "NOT_FOUND"],
    ["Resume", { target: "unknown" }, "NOT_FOUND"],
    ["Start", { target: "unknown" }, "NOT_FOUND"],
    ["Replace", { target: "unknown" }, "NOT_FOUND"],
    ["PowerOn", { target: "unknown" }, "NOT_FOUND"],
    ["Heal", { host: "unknown" }, "NOT_FOUND"],
    ["ReadJournal", { process: "unknown" }, "NOT_FOUND"],
    ["ReadMetrics", { process: "unknown" }, "NOT_FOUND"],
    ["OwnObject", {}, "INVALID_ARGUMENT"],
    ["OwnChange", {}, "INVALID_ARGUMENT"],
    ["UseObjects", { session: "unknown" }, "NOT_FOUND"],
  ] as const)("calls %s with %j, and gets %s", async (method, request, code) => {
    await expect(call(method, request)).rejects.toMatchObject({ code: status[code] });
  });

  it("has its faults, objects and changes undone when its session ends", async () => {
    const stream = open(methods["OpenSession"] as Method, {}).on("error", () => {});
    const [{ id: session }] = await once(stream, "data");
    const own = async (name: string): Promise<object & { uid: string }> => {
      const uid = await lab.must(["create", "configmap", name, "--from-literal=a=changed", "-o", "jsonpath={.metadata.uid}"]);
      return { session, version: "v1", resource: "configmaps", namespace: "default", name, uid } as { uid: string };
    };
    const owned = await own("owned");
    await call("OwnObject", owned);
    await call("OwnChange", { object: await own("changed"), undoPatch: '{"data":{"a":"restored"}}' });
    expect(await call("UseObjects", { session, uids: [owned.uid] })).toEqual({ deletingUids: [] });
    await inject("pause", proxy, {}, session);
    await call("CloseSession", { id: session });
    stream.cancel();
    expect(await faultIDs()).toEqual([]);
    const read = (): Promise<string> =>
      lab.must(["get", "configmap", "owned", "changed", "--ignore-not-found", "-o", "jsonpath={..data.a}"]);
    await eventually("the objects to be restored", async () => (await read()) === "restored");
  }, 120_000);

  it("saves, lists and deletes a snapshot", async () => {
    const saved = await call("SaveSnapshot", { name: "first" });
    expect([saved, await call("ListSnapshots")]).toMatchObject([{ name: "first" }, { snapshots: [saved] }]);
    await call("DeleteSnapshot", { name: "first" });
    expect(await call("ListSnapshots")).toEqual({ snapshots: [] });
  }, 120_000);

  it("replaces a store member, and adds a node", async () => {
    expect(await call("Replace", { target: "store-3" })).toMatchObject({ subject: "store-3", text: expect.stringContaining("new member") });
    await call("ScaleNodes", { nodes: 2 });
    expect(await call("GetStatus")).toMatchObject({ nodes: [{ name: node }, { name: "node-2" }] });
  }, 240_000);

  it("has called every method of the .proto file with success", () => {
    const paths = Object.entries(declared).flatMap(([name, found]) =>
      name.startsWith("lenj.") && !("format" in found) ? Object.values(found).map(({ path }) => path) : [],
    );
    expect(paths).toContain(`/${service}/GetStatus`);
    expect(paths.filter((path) => !succeeded.has(path))).toEqual([]);
  });
});
