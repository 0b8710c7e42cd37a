// HTTP probes against a real server, by the rules of upstream's http prober.
import { execFileSync } from "node:child_process";
import { createServer, type Server } from "node:http";
import { createSecureServer } from "node:http2";
import { type AddressInfo, createServer as createTCPServer } from "node:net";
import { Server as GRPCServer, ServerCredentials, type sendUnaryData } from "@grpc/grpc-js";
import { describeNeeding } from "@lenj/base/testing";
import { healthpb } from "@lenj/proto/etcd";
import type { corev1 } from "@lenj/proto/k8s";
import type { CRIClient } from "../../cri/drivers/cri-client.js";
import { runProbe } from "../handlers.js";
import { bodyBytesMax, getHTTP } from "../http-get.js";
import type { ProbeOutcome } from "../prober.js";
import { hostNetwork } from "./host-network.js";

const servingStatus = healthpb.HealthCheckResponse_ServingStatus;

describe("HTTP probes", () => {
  let server: Server;
  let port: number;

  beforeAll(async () => {
    server = createServer((request, response) => {
      const redirect = (location: string): void => void response.writeHead(302, { location }).end("moved");
      if (request.url === "/ok") response.end(`agent ${request.headers["user-agent"]}`);
      else if (request.url === "/host") response.end(`${request.headers.host} ${request.headers["x-tenant"]}`);
      else if (request.url === "/a/../raw") response.end(request.rawHeaders.join(" "));
      else if (request.url === "/broken") response.writeHead(500).end();
      else if (request.url === "/to-ok") redirect("/ok");
      else if (request.url === "/to-broken") redirect("broken");
      else if (request.url === "/elsewhere") redirect("http://lenj.invalid/");
      else if (request.url === "/cut") response.writeHead(200, { "content-length": 9 }).write("part", () => response.destroy());
      else if (request.url === "/to-referer") redirect("/referer");
      else if (request.url === "/referer") response.end(request.headers.referer);
      else if (request.url === "/large") response.writeHead(200, { policy: "x".repeat(40_000) }).end();
      else if (request.url === "/reset") request.socket.resetAndDestroy();
      else if (request.url === "/other") request.socket.end("-ERR unknown command\r\n");
      else if (request.url === "/to-invalid") redirect("/%zz");
      else if (request.url === "/socket") response.writeHead(101, { connection: "upgrade", upgrade: "websocket" }).end();
      else if (request.url === "/circle") redirect("/circle");
      // Never ends: what a log or an event stream does.
      else if (request.url === "/stream") response.write("x".repeat(bodyBytesMax + 1));
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    ({ port } = server.address() as AddressInfo);
  });
  afterAll(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  const target = { containerID: "c", container: { name: "c" } as corev1.Container, podIP: "127.0.0.1" };
  const probe = (path: string): Promise<ProbeOutcome> =>
    runProbe(hostNetwork, undefined as unknown as CRIClient, { httpGet: { path, port } }, target, 10_000);

  it.each([
    ["/ok", { result: "success", output: "agent kube-probe/1.36" }],
    ["/to-ok", { result: "success", output: "agent kube-probe/1.36" }],
    ["/to-broken", { result: "failure", output: "HTTP probe failed with statuscode: 500" }],
    ["/to-referer", { result: "success", output: expect.stringMatching(/^http:.*\/to-referer$/) }],
    ["/to-invalid", { result: "failure", output: expect.stringContaining('invalid URL escape "%zz"') }],
    ["/socket", { result: "failure", output: "HTTP probe failed with statuscode: 101" }],
    ["/large", { result: "success", output: "" }],
    ["/reset", { result: "failure", output: expect.stringMatching(/read tcp [\d.:]+->[\d.:]+ read: connection reset by peer$/) }],
    ["/other", { result: "failure", output: expect.stringContaining('malformed HTTP status code "unknown"') }],
    ["/cut", { result: "error", output: "unexpected EOF", state: "failure" }],
    ["/elsewhere", { result: "warning", output: "Probe terminated redirects, Response body: moved" }],
  ])("%s", async (path, outcome) => expect(await probe(path)).toEqual(outcome));

  it("sends the headers that it is given, and asks the host that it is given", async () => {
    const httpHeaders = [
      { name: "Host", value: "shop.example.com" },
      { name: "X-Tenant", value: "a" },
    ];
    const ask = (more: Partial<corev1.HTTPGetAction>, podIP: string): Promise<ProbeOutcome> => {
      const httpGet = { path: "/host", port, httpHeaders, ...more };
      return runProbe(hostNetwork, undefined as unknown as CRIClient, { httpGet }, { ...target, podIP }, 10_000);
    };
    expect(await ask({ host: "127.0.0.1" }, "127.0.0.2")).toEqual({ result: "success", output: "shop.example.com a" });
    expect(await ask({ scheme: "HTTPS" }, "127.0.0.1")).toEqual({
      result: "failure",
      output: `Get "https://127.0.0.1:${port}/host": http: server gave HTTP response to HTTPS client`,
    });
  });

  it("sends a header's value as UTF-8, and refuses a line break in it", async () => {
    const ask = (value: string): Promise<ProbeOutcome> => {
      const httpGet = { path: "/host", port, httpHeaders: [{ name: "X-Tenant", value }] };
      return runProbe(hostNetwork, undefined as unknown as CRIClient, { httpGet }, target, 10_000);
    };
    expect((await ask("✓")).output).toBe(`127.0.0.1:${port} \xe2\x9c\x93`);
    expect((await ask("a\n")).output).toContain('net/http: invalid header field value for "X-Tenant"');
  });

  it.each([
    ["probe", "Connection close"],
    ["lifecycle", "Accept-Encoding gzip"],
  ] as const)("sends the path as it is written, and a repeated header twice: %s", async (sender, last) => {
    const httpHeaders = ["a", "b"].map((value) => ({ name: "x-role", value }));
    const { body } = await getHTTP(hostNetwork, { port, path: "/a/../raw", httpHeaders }, target, { timeoutMs: 0, sender });
    expect(body).toBe(`Host 127.0.0.1:${port} User-Agent kube-${sender}/1.36 Accept */* X-Role a X-Role b ${last}`);
  });

  it("tries a command three times if the runtime cannot run it", async () => {
    const execSync = jest.fn().mockRejectedValue(new Error("no such file"));
    expect((await runProbe(hostNetwork, { execSync }, { exec: { command: ["check"] } }, target, 2_000)).result).toBe("error");
    expect(execSync).toHaveBeenCalledTimes(3);
  });

  it("runs a command in the container, and takes its exit code for the answer", async () => {
    const execSync = jest.fn().mockResolvedValue({ exitCode: 1, stdout: Buffer.from("no"), stderr: Buffer.from("!") });
    expect(await runProbe(hostNetwork, { execSync }, { exec: { command: ["check", "all"] } }, target, 2_000)).toEqual({
      result: "failure",
      output: "no!",
    });
    expect(execSync.mock.calls).toEqual([["c", ["check", "all"], 2]]);
  });

  it("knocks at a port", async () => {
    const knock = (tcpSocket: corev1.TCPSocketAction, podIP = "127.0.0.2"): Promise<ProbeOutcome> =>
      runProbe(hostNetwork, undefined as unknown as CRIClient, { tcpSocket }, { ...target, podIP }, 10_000);
    expect(await knock({ port }, "127.0.0.1")).toEqual({ result: "success", output: "" });
    expect(await knock({ port, host: "127.0.0.1" })).toEqual({ result: "success", output: "" });
  });

  it("asks a gRPC server for the health of a service", async () => {
    const grpcServer = new GRPCServer();
    grpcServer.addService(healthpb.HealthService, {
      check: ({ request }: { request: healthpb.HealthCheckRequest }, answer: sendUnaryData<healthpb.HealthCheckResponse>) =>
        answer(null, { status: request.service.startsWith("shop") ? servingStatus.SERVING : servingStatus.NOT_SERVING }),
      watch: () => undefined,
    });
    const grpcPort = await new Promise<number>((resolve, reject) =>
      grpcServer.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => (error ? reject(error) : resolve(bound))),
    );
    const ask = (service: string): Promise<ProbeOutcome> =>
      runProbe(hostNetwork, undefined as unknown as CRIClient, { grpc: { port: grpcPort, service } }, target, 10_000);
    try {
      expect(await ask("shop")).toEqual({ result: "success", output: "service healthy" });
      expect((await ask("shop".repeat(50))).result).toBe("success");
      expect(await ask("till")).toEqual({ result: "failure", output: 'service unhealthy (responded with "NOT_SERVING")' });
    } finally {
      grpcServer.forceShutdown();
    }
    expect((await hostNetwork.probeGRPC("127.0.0.1", grpcPort, "", 100)).output).toBe(
      `timeout: failed to connect service "127.0.0.1:${grpcPort}" within 100ms: context deadline exceeded`,
    );
  });

  it.each(["http://127.0.0.1", "127.0.0.1:80"])("has no result for the host %s", async (host) =>
    expect((await runProbe(hostNetwork, undefined as never, { httpGet: { host, port } }, target, 10_000)).result).toBe("error"),
  );

  describeNeeding(["openssl"], "over TLS", () => {
    it("speaks HTTP/2 where it is offered, except for a hook", async () => {
      const pem = execFileSync("openssl", "req -x509 -newkey ed25519 -nodes -subj /CN=pod -keyout -".split(" "), { stdio: "pipe" });
      const secure = createSecureServer(
        { key: pem, cert: pem, allowHTTP1: true },
        (request, response) => void response.end(`${request.httpVersion} ${request.url}`),
      );
      await new Promise<void>((resolve) => secure.listen(0, "127.0.0.1", resolve));
      const httpGet = { scheme: "HTTPS", port: (secure.address() as AddressInfo).port, path: "/ok" } as const;
      const outcome = await runProbe(hostNetwork, undefined as never, { httpGet }, target, 10_000);
      const hook = await getHTTP(hostNetwork, httpGet, target, { timeoutMs: 10_000, sender: "lifecycle" });
      await new Promise((resolve) => secure.close(resolve));
      expect(hook.body).toBe("1.1 /ok");
      expect(outcome).toEqual({ result: "success", output: "2.0 /ok" });
    });
  });

  it("sends a query as UTF-8", async () => {
    const echo = createTCPServer((socket) => socket.once("data", (head) => socket.end(`HTTP/1.0 200 OK\r\n\r\n${head}`)));
    await new Promise<void>((resolve) => echo.listen(0, "127.0.0.1", resolve));
    const httpGet = { port: (echo.address() as AddressInfo).port, path: "/?✓" };
    const { output } = await runProbe(hostNetwork, undefined as never, { httpGet }, target, 10_000);
    await new Promise((resolve) => echo.close(resolve));
    expect(output).toContain("GET /?✓ HTTP/1.1");
  });

  it("gives up on a circle", async () => {
    const { result, output } = await probe("/circle");
    expect(result).toBe("failure");
    expect(output).toBe('Get "/circle": stopped after 10 redirects');
  });

  it("is done with the first part of an answer that does not end", async () => {
    const { result, output } = await probe("/stream");
    expect(result).toBe("success");
    expect(output).toHaveLength(bodyBytesMax);
  });

  it("says what Go says of a refused connection and of a late answer", async () => {
    const closed = createServer();
    await new Promise<void>((resolve) => closed.listen(0, "127.0.0.1", resolve));
    const free = (closed.address() as AddressInfo).port;
    await new Promise((resolve) => closed.close(resolve));
    const get = (more: corev1.HTTPGetAction, timeoutMs: number): Promise<unknown> =>
      getHTTP(hostNetwork, more, target, { timeoutMs, sender: "probe" });
    await expect(get({ port: free }, 10_000)).rejects.toThrow(`dial tcp 127.0.0.1:${free}: connect: connection refused`);
    await expect(get({ port, path: "/silent" }, 50)).rejects.toThrow("context deadline exceeded");
  });
});
