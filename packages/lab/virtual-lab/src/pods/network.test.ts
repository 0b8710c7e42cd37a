// Source: kubernetes.io, "Service", "Using Source IP", "DNS for Services and Pods" and "Network Policies".
import type { Fault } from "@lenj/faults";
import { PodLab } from "../testing/pod-lab.js";

let lab: PodLab;
let clientIP: string;
let serverIP: string;

const timedOut = "wget: download timed out";
const get = (url: string, from = "client") => lab.exec(from, `wget -qO- -T 2 ${url}`);
const untilGet = (url: string, expected: string | RegExp, from = "client") => lab.until(() => get(url, from), expected);
const backendsOf = (url: string) => lab.exec("client", `for i in $(seq 15); do wget -qO- ${url}; done | sort -u | grep -c Hello`);
const service = (name: string, spec: string, port = "") =>
  lab.apply(`{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {${spec}, ports: [{port: 80, targetPort: 8080, ${port}}]}}`);
const policy = (app: string, spec: string) =>
  lab.apply(
    `{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: ${app}}, spec: {podSelector: {matchLabels: {app: ${app}}}, ${spec}}}`,
  );

beforeAll(async () => {
  lab = await PodLab.start();
  await lab.applyExamples("deployment", "service", "service-headless");
  await lab.createPod("client", {}, { nodeName: "node-1" });
  await lab.createPod("neighbor", {}, { nodeName: "node-2" });
  const ports = [{ name: "http", containerPort: 8080, hostPort: 8888 }];
  await lab.createPod("server", { ports }, { nodeName: "node-2", hostname: "server", subdomain: "peers" });
  await service("server", "selector: {app: server}, type: NodePort", "nodePort: 30001");
  await lab.whenReady("client", "neighbor", "server");
  [clientIP, serverIP] = [await lab.field("pod client", ".status.podIP"), await lab.field("pod server", ".status.podIP")];
});
beforeEach(async () => {
  await lab.run("kubectl delete networkpolicies --all");
  await untilGet("server", "Hello from server");
});
afterAll(() => lab.virtual.close());

describe("a Service", () => {
  it("spreads connections over its endpoints, unless it has session affinity", async () => {
    await lab.until(() => backendsOf("web"), /^3$/);
    await service("sticky", "selector: {app: web}, sessionAffinity: ClientIP");
    await untilGet("sticky", "Hello");
    expect(await backendsOf("sticky")).toBe("1");
  });

  it("refuses connections without endpoints, and on other ports", async () => {
    await service("empty", "selector: {app: none}");
    await untilGet("empty", "ECONNREFUSED");
    expect(await get("server:81")).toMatch("ECONNREFUSED");
  });

  it("keeps the client's address, except on a node port and for the pod itself", async () => {
    expect(await get("server/json")).toMatch(`:${clientIP}"`);
    expect(await get("10.200.1.1:30001/json")).toMatch(':10.200.1.1"');
    expect(await get("server.default/json", "server")).toMatch(`:${serverIP.replace(/\d+$/, "1")}"`);
    expect(await get("10.200.1.2:8888")).toMatch("Hello from server");
  });

  it("drops traffic on a node without endpoints if its internal traffic policy is Local", async () => {
    await service("local", "selector: {app: server}, internalTrafficPolicy: Local");
    await untilGet("local", "Hello from server", "neighbor");
    await untilGet("local", timedOut);
  });

  it("has outdated rules on a node whose proxy is paused", async () => {
    await service("moving", "selector: {app: server}");
    await untilGet("moving", "Hello from server");
    await lab.during({ type: "pause", target: "node-1/proxy" }, async () => {
      await service("moving", "selector: {app: web}");
      await untilGet("moving", "Hello from web", "neighbor");
      expect(await get("moving")).toMatch("Hello from server");
    });
    await untilGet("moving", "Hello from web");
  });
});

describe("DNS", () => {
  it("resolves Services through the search path, the pods of headless Services, ports and aliases", async () => {
    await service("peers", "selector: {app: server}, clusterIP: None");
    await service("alias", "type: ExternalName, externalName: server.default.svc.cluster.local");
    for (const name of ["server.default", "server.default.svc.cluster.local.", "server.peers:8080", "alias"])
      await untilGet(name, "Hello from server");
    expect(await get("server.kube-system")).toMatch("ENOTFOUND");
    await lab.until(() => lab.exec("client", "nslookup web-pods | grep -c 'Address: 10.244'"), /^3$/);
    expect(await lab.exec("client", "nslookup -type=srv _http._tcp.web")).toMatch(/ 80 web.default.svc.cluster.local$/);
  });
});

describe("a NetworkPolicy", () => {
  const fromClient = "from: [{podSelector: {matchLabels: {app: client}}}]";

  it.each([
    ["no rule", () => "", timedOut, timedOut],
    ["a pod selector and a named port", () => `{${fromClient}, ports: [{port: http}]}`, "Hello", timedOut],
    ["a port range", () => `{${fromClient}, ports: [{port: 8000, endPort: 9000}]}`, "Hello", timedOut],
    ["the Service's port, or another protocol", () => "{ports: [{port: 80}, {port: 8080, protocol: UDP}]}", timedOut, timedOut],
    ["an exception in an IP block", () => `{from: [{ipBlock: {cidr: 10.244.0.0/16, except: [${clientIP}/32]}}]}`, timedOut, "Hello"],
  ])("filters ingress with %s", async (_, rule, forClient, forNeighbor) => {
    await policy("server", `ingress: [${rule()}]`);
    await untilGet("server", timedOut, forClient === timedOut ? "client" : "neighbor");
    expect(await get("server")).toMatch(forClient);
    expect(await get("server", "neighbor")).toMatch(forNeighbor);
    expect(await get("web", "server")).toMatch("Hello");
  });

  it("blocks DNS with the other egress, until a rule allows kube-dns", async () => {
    const toServer = "{to: [{podSelector: {matchLabels: {app: server}}}]}";
    await policy("client", `egress: [${toServer}]`);
    await lab.until(() => lab.exec("client", "nslookup server"), "no servers could be reached");
    expect(await get(`${serverIP}:8080`)).toMatch("Hello");
    const toDNS = "{to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}], ports: [{port: 53, protocol: UDP}]}";
    await policy("client", `egress: [${toServer}, ${toDNS}]`);
    await untilGet("server", "Hello");
    expect(await get("web")).toBe(timedOut);
  });
});

describe("a fault", () => {
  const [client, target] = ["pod/default/client", "pod/default/server"];

  it.each<[Fault, string, string]>([
    [{ type: "pause", target }, timedOut, timedOut],
    [{ type: "partition", target, from: client }, timedOut, "Hello"],
    [{ type: "loss", target: client, from: target, lossPercent: 100 }, timedOut, "Hello"],
    [{ type: "delay", target, from: client, delayMs: 1_500 }, timedOut, "Hello"],
    [{ type: "delay", target, delayMs: 100 }, "Hello", "Hello"],
    [{ type: "dns-fault", target: client, names: "server*" }, "EAI_AGAIN", "Hello"],
    [{ type: "http-fault", target, port: 8080, setCode: 503 }, "503 Service Unavailable", "503"],
    [{ type: "http-fault", target: client, port: 80, abort: true }, "ECONNRESET", "Hello"],
    [{ type: "partition", target: "node-1", from: "node-2" }, timedOut, "Hello"],
    [{ type: "kill", target: "dns-1", hold: true }, "EAI_AGAIN", "EAI_AGAIN"],
  ])("%j", (fault, forClient, forNeighbor) =>
    lab.during(fault, async () => {
      await untilGet("server", forClient);
      await untilGet("server", forNeighbor, "neighbor");
    }),
  );

  it("leaves pods running without their kubelet, but not without power", async () => {
    await lab.during({ type: "kill", target: "node-2/kubelet", hold: true }, async () => expect(await get("server")).toMatch("Hello"));
    await untilGet("web", "Hello", "server");
    await lab.during({ type: "power-off", target: "node-2" }, async () => expect(await get("server")).toBe(timedOut));
    await untilGet("server", "Hello");
    expect(await lab.field("pod server", ".status.containerStatuses[0].restartCount")).toBe("1");
  });
});

describe("a virtual node", () => {
  it("lists its rules with nft", async () => {
    const clusterIP = await lab.field("service server", ".spec.clusterIP");
    const podIP = await lab.field("pod server", ".status.podIP");
    expect(await lab.run("nft list tables")).toBe("table ip lenj-proxy");
    expect(await lab.run("nft list map ip lenj-proxy endpoint-1")).toMatch(`${clusterIP} . tcp . 80 : ${podIP} . 8080`);
    expect(await lab.run("nft flush ruleset")).toMatch("supports only");
  });

  it("refuses a fault that it cannot simulate", async () => {
    const fault = { type: "loss", target: "pod/default/server", lossPercent: 1, corruptPercent: 5 } as const;
    await expect(lab.virtual.finish(lab.virtual.user.lab.inject(fault))).rejects.toThrow("do not support corruptPercent");
  });
});
