// Compares the simulated commands with the real ones, on loopback.

import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { lenjPath } from "@lenj/base/installation";
import { describeNeeding } from "@lenj/base/testing";
import { answerQuestion, type ClusterView } from "@lenj/dns/core";
import packet from "dns-packet";
import { startContainer } from "../testing/sandbox.js";

const asset = (name: string): string => lenjPath(`packages/lab/images/assets/web/${name}.mjs`);

function runReal(file: string, args: string[]): Promise<{ code: number; stdout: string; stderr: string }> {
  const env = { PATH: process.env["PATH"], LOCALDOMAIN: "default.svc.cluster.local svc.cluster.local" };
  return new Promise((resolve) =>
    execFile(file, args, { env }, (error, stdout, stderr) => resolve({ code: Number(error?.code ?? 0), stdout, stderr })),
  );
}

let server: ChildProcessWithoutNullStreams | undefined;
afterEach(() => server?.kill("SIGKILL"));

async function startBoth() {
  const reserved = createServer().listen(0, "127.0.0.1");
  await once(reserved, "listening");
  const env = { PORT: `${(reserved.address() as AddressInfo).port}`, POD_NAME: "web-0", NODE_NAME: "node-1", VERSION: "2" };
  await once(reserved.close(), "close");
  server = spawn(process.execPath, [asset("server")], { env });
  const chunks: Buffer[] = [];
  await once(
    server.stdout.on("data", (chunk) => chunks.push(chunk)),
    "data",
  );
  // A host without IPv6 reports plain IPv4 addresses.
  const exited = once(server, "close").then(([code]) => ({ code, log: chunks.join("").replaceAll("from 127", "from ::ffff:127") }));
  return { origin: `127.0.0.1:${env.PORT}`, exited, virtual: await startContainer("lenj.local/web:2", { env }) };
}

describe("the simulated web image", () => {
  it("responds, logs and exits like the real server, and wget prints the same", async () => {
    const { origin, exited, virtual } = await startBoth();
    const gets = [
      "",
      "/a/b?c=d",
      "/healthz",
      "/env/POD_NAME",
      "/env/NONE",
      "/file/absent",
      "/file/dev/null",
      "/cpu/5",
      "/cpu/x",
      "/exit/1",
    ];
    const posts = ["/unhealthy", "/healthz", "/healthy", "/healthz", "/memory/1", "/other"];
    for (const line of [
      ...gets.map((path) => `-qO- ${origin}${path}`),
      ...posts.map((path) => `-q -O - -T 60 --post-data=x http://${origin}${path}`),
      `--spider --timeout=60 ${origin}`,
      "--bogus",
      "-q",
    ]) {
      const args = line.split(" ");
      expect([line, await virtual.exec("wget", ...args)]).toEqual([line, await runReal(process.execPath, [asset("wget"), ...args])]);
    }
    const exit = ["-qO-", "--post-data=", `${origin}/exit/3`];
    await Promise.all([virtual.exec("wget", ...exit), runReal(process.execPath, [asset("wget"), ...exit])]);
    expect(virtual.outcome()).toEqual({ ...(await exited), code: 3 });
    const idle = await startContainer("lenj.local/web:1");
    expect(await idle.exec("wget", origin)).toEqual(await runReal(process.execPath, [asset("wget"), origin]));
  });

  it("has the same JSON, and stops on SIGTERM", async () => {
    const { origin, exited, virtual } = await startBoth();
    const args = ["-qO-", `${origin}/json`];
    const real = (await runReal(process.execPath, [asset("wget"), ...args])).stdout.replace('"from":"127', '"from":"::ffff:127');
    expect(JSON.parse((await virtual.exec("wget", ...args)).stdout)).toEqual({ ...JSON.parse(real), headers: { host: origin } });
    server?.kill("SIGTERM");
    await virtual.stop();
    expect(virtual.outcome()).toEqual(await exited);
  });

  it("has an nslookup that prints the same", async () => {
    const web = {
      metadata: { namespace: "default", name: "web" },
      spec: { clusterIP: "10.96.0.7", clusterIPs: ["10.96.0.7"], ports: [{ name: "http", port: 80 }] },
    };
    const alias = { spec: { type: "ExternalName" as const, externalName: "web.default.svc.cluster.local" } };
    const view: ClusterView = {
      service: (_, name) => ({ web, alias })[name],
      serviceByClusterIP: () => web,
      hasNamespace: (name) => name === "default",
      slices: () => [],
      slicesByAddress: () => [],
    };
    const virtual = await startContainer("lenj.local/web:1");
    virtual.namespace.dnsServer = (question, reply) => reply(answerQuestion(question, view, "cluster.local", 1));
    const socket = createSocket("udp4", (message, { port, address }) => {
      const { id, questions = [] } = packet.decode(message);
      const { rcode, answers } = answerQuestion(questions[0] as packet.Question, view, "cluster.local", 1);
      const flags = rcode === "NXDOMAIN" ? 3 : 0;
      socket.send(packet.encode({ type: "response", id, flags, questions, answers: answers as packet.Answer[] }), port, address);
    });
    await once(socket.bind(0, "127.0.0.1"), "listening");
    const records = ({ code, stdout }: { code: number; stdout: string }) => [code, stdout.split("\n\n")[1]];
    try {
      for (const line of [
        "web",
        "web.default",
        "web.",
        "alias",
        "absent",
        "10.96.0.7",
        "-type=srv _http._tcp.web",
        "-type=cname web",
        "-type=x a",
      ]) {
        const real = await runReal(process.execPath, [asset("nslookup"), ...line.split(" "), `127.0.0.1:${socket.address().port}`]);
        expect([line, records(await virtual.exec("nslookup", ...line.split(" ")))]).toEqual([line, records(real)]);
      }
    } finally {
      socket.close();
    }
  });
});

describeNeeding(["curl"], "the simulated curl", () => {
  it("prints and exits like curl", async () => {
    const { origin } = await startBoth();
    const source = `listen(${origin.split(":")[1]}, ({ path }) => (path === "/healthz" ? "ok\\n" : { status: 404 }))`;
    const virtual = await startContainer("own", { source });
    for (const line of [
      `-s -m 60 ${origin}/healthz`,
      `-sSf ${origin}/file/absent`,
      `--silent -o /dev/null -w %{http_code}\\n ${origin}/file/absent`,
    ])
      expect(await virtual.exec("curl", ...line.split(" "))).toEqual(await runReal("curl", ["-q", ...line.split(" ")]));
  });
});

it("the README's image works", async () => {
  const source = /```js\n(.*?)```/s.exec(readFileSync(new URL("../../README.md", import.meta.url), "utf8"))?.[1] ?? "";
  const container = await startContainer("counter:1", { source });
  expect((await container.exec("sh", "-c", "curl 127.0.0.1:8080; curl 127.0.0.1:8080")).stdout).toBe(
    "Visit 1 of node-1\nVisit 2 of node-1\n",
  );
  await container.stop();
  expect(container.outcome()).toEqual({ code: 0, log: "GET /\nGET /\nStopping after 2 visits\n" });
});
