// Forwarding between servers that the test itself started on loopback; nothing is asked anywhere else.
import { createSocket, type Socket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { createServer } from "node:net";
import packet from "dns-packet";
import { answerQuestion } from "../core/answers.js";
import type { ClusterView } from "../core/cluster-names.js";
import { defaultBlocks } from "../core/corefile/corefile.js";
import type { Upstream } from "../core/corefile/forward.js";
import { resolve } from "../core/resolve.js";
import { DNSServer } from "./dns-server.js";
import { OutsideAnswers } from "./outside-answers.js";

const alias = { metadata: { name: "alias", namespace: "default" }, spec: { type: "ExternalName", externalName: "far.test" } } as const;
const view: ClusterView = {
  service: (_namespace, name) => (name === "alias" ? alias : undefined),
  slices: () => [],
  hasNamespace: () => true,
  serviceByClusterIP: () => undefined,
  slicesByAddress: () => [],
};

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => server.close(resolve));
  return port;
}

describe("Forwarder", () => {
  const closers: (() => unknown)[] = [];
  afterEach(async () => {
    for (const close of closers.splice(0).reverse()) await close();
  });

  /** A server that knows far.test with many addresses, and many.test; it counts its questions. */
  async function outside(): Promise<Upstream & { questions: string[] }> {
    const questions: string[] = [];
    const port = await freePort();
    const server = await DNSServer.start({
      address: "127.0.0.1",
      port,
      answer: ({ name, type }) => {
        questions.push(`${name} ${type}`);
        const count = name.toLowerCase() === "far.test" ? 2 : name === "many.test" ? 200 : 0;
        if (count === 0) return { rcode: "NXDOMAIN" };
        return { rcode: "NOERROR", answers: Array.from({ length: count }, (_, n) => ({ name, type: "A", ttl: 5, data: `192.0.2.${n}` })) };
      },
    });
    closers.push(() => server.close());
    return { address: "127.0.0.1", port, questions };
  }

  /** A cluster's server that forwards to `upstreams`, and a resolver that asks it. */
  async function cluster(upstreams: readonly Upstream[], port?: number, nowMs = () => 0): Promise<Resolver> {
    const own = port ?? (await freePort());
    const forwarder = new OutsideAnswers(upstreams, view, nowMs);
    const server = await DNSServer.start({
      address: "127.0.0.1",
      port: own,
      answer: (query) => {
        const found = resolve(query, { blocks: defaultBlocks, cluster: (question) => answerQuestion(question, view, "cluster.local", 1) });
        return "reply" in found ? found.reply : forwarder.answer(query, found);
      },
    });
    closers.push(() => {
      forwarder.close();
      return server.close();
    });
    const resolver = new Resolver({ timeout: 6_000, tries: 1 });
    resolver.setServers([`127.0.0.1:${own}`]);
    return resolver;
  }

  it("passes names outside the cluster on, over UDP and, when long, TCP", async () => {
    const resolver = await cluster([await outside()]);
    expect(await resolver.resolve4("far.test")).toEqual(["192.0.2.0", "192.0.2.1"]);
    expect(await resolver.resolve4("many.test")).toHaveLength(200);
    await expect(resolver.resolve4("missing.test")).rejects.toMatchObject({ code: "ENOTFOUND" });
  });

  it("asks once for a name that many want, and again when the answer has ended", async () => {
    const upstream = await outside();
    let nowMs = 0;
    const resolver = await cluster([upstream], undefined, () => nowMs);
    for (const name of ["far.test", "Far.test"]) expect(await resolver.resolve4(name)).toEqual(["192.0.2.0", "192.0.2.1"]);
    expect(upstream.questions).toHaveLength(1);
    nowMs = 5_000;
    expect(await resolver.resolve4("far.test")).toHaveLength(2);
    expect(upstream.questions).toHaveLength(2);
  });

  it("completes an external name with its target's addresses", async () => {
    const resolver = await cluster([await outside()]);
    expect(await resolver.resolve4("alias.default.svc.cluster.local")).toEqual(["192.0.2.0", "192.0.2.1"]);
  });

  it("responds with the alias alone when no server resolves its target", async () => {
    const resolver = await cluster([{ address: "127.0.0.1", port: await freePort() }]);
    await expect(resolver.resolve4("far.test")).rejects.toMatchObject({ code: "ESERVFAIL" });
    expect(await resolver.resolve4("alias.default.svc.cluster.local").catch(({ code }) => (code === "ENODATA" ? [] : code))).toEqual([]);
  });

  it("keeps the cluster's own names to itself", async () => {
    const upstream = await outside();
    const resolver = await cluster([upstream]);
    await expect(resolver.resolve4("missing.default.svc.cluster.local")).rejects.toMatchObject({ code: "ENOTFOUND" });
    expect(upstream.questions).toEqual([]);
  });

  it("says that a name does not exist where there is nobody to ask", async () => {
    const resolver = await cluster([]);
    await expect(resolver.resolve4("far.test")).rejects.toMatchObject({ code: "ENOTFOUND" });
    // The alias itself exists.
    expect(await resolver.resolve4("alias.default.svc.cluster.local").catch(({ code }) => (code === "ENODATA" ? [] : code))).toEqual([]);
  });

  it("goes on to the next server when one is silent or gone, and remembers which answered", async () => {
    const silent: Socket = createSocket("udp4");
    let heard = 0;
    silent.on("message", () => {
      heard++;
    });
    await new Promise<void>((resolve) => silent.bind(0, "127.0.0.1", resolve));
    closers.push(() => silent.close());
    const gone = { address: "127.0.0.1", port: await freePort() };
    const resolver = await cluster([gone, { address: "127.0.0.1", port: silent.address().port }, await outside()]);
    expect(await resolver.resolve4("far.test")).toHaveLength(2);
    expect(await resolver.resolve4("FAR.test")).toHaveLength(2);
    expect(heard).toBe(1);
  });

  it("passes on a server's failure without trying the next", async () => {
    const failing = { address: "127.0.0.1", port: await freePort() };
    const server = await DNSServer.start({ ...failing, answer: () => ({ rcode: "SERVFAIL" }) });
    closers.push(() => server.close());
    const next = await outside();
    const resolver = await cluster([failing, next]);
    await expect(resolver.resolve4("far.test")).rejects.toMatchObject({ code: "ESERVFAIL" });
    expect(next.questions).toEqual([]);
  });

  it("ends a question that its server sends back, without a storm", async () => {
    const own = await freePort();
    const questions: string[] = [];
    // Stands for a server that is set up to ask the cluster's.
    const back = createSocket("udp4");
    await new Promise<void>((resolve) => back.bind(0, "127.0.0.1", resolve));
    back.on("message", (message) => {
      const { type, questions: asked } = packet.decode(message);
      if (type !== "query") return;
      questions.push(asked?.[0]?.name ?? "");
      back.send(message, own, "127.0.0.1");
    });
    closers.push(() => back.close());
    const resolver = await cluster([{ address: "127.0.0.1", port: back.address().port }], own);
    await expect(resolver.resolve4("circle.test")).rejects.toMatchObject({ code: "ESERVFAIL" });
    expect(questions).toEqual(["circle.test"]);
  });
});
