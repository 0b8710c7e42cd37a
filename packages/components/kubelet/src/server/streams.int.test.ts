// Exec, attach and port-forward through the kubelet, on both runtimes: exit codes, all output, all input, sizes, first bytes.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import type { corev1 } from "@lenj/proto/k8s";
import type { StreamRequest } from "../testing/node-host.js";
import { describeEachRuntime, NodeSandbox } from "../testing/node-sandbox.js";

jest.setTimeout(120_000);

const base = "https://127.0.0.1:10250";
const numbers = Array.from({ length: 300_000 }, (_, index) => `${index + 1}\n`).join("");
/** What kubectl speaks by WebSocket and by SPDY, what other clients speak, and the oldest that can tell a failure on every runtime. */
const transports = [
  ["ws", "v5.channel.k8s.io"],
  ["ws", "v4.channel.k8s.io"],
  ["ws", "base64.channel.k8s.io"],
  ["spdy", "v4.channel.k8s.io"],
  ["spdy", "v2.channel.k8s.io"],
] as const;
const newest = transports.filter(([, protocol]) => /^v[45]/.test(protocol));

describeEachRuntime("streams of pods", (runtime, image) => {
  let node: NodeSandbox;
  let directory: string;
  let tls: { cert: string; key: string };

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "lenj-streams-"));
    const times = { validDays: 1, nowMs: Date.now() };
    const authority = await createAuthority({ commonName: "clients", ...times });
    tls = await issueCertificate(authority, { commonName: "tester", usages: ["client"], ...times });
    await writeFile(join(directory, "ca.crt"), authority.cert);
    node = await NodeSandbox.start({
      runtime,
      flags: [`--client-ca-file=${join(directory, "ca.crt")}`, "--authorization-mode=AlwaysAllow"],
    });
    const container = (name: string, script: string, more: Partial<corev1.Container> = {}): corev1.Container => ({
      name,
      image,
      command: ["sh", "-c", script],
      ...more,
    });
    await node.create("pods", {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "p", namespace: "default", uid: "uid-p" },
      spec: {
        nodeName: "n1",
        restartPolicy: "Never",
        terminationGracePeriodSeconds: 1,
        containers: [
          container("c", "trap 'exit 0' TERM; while :; do sleep 0.1; done"),
          // Answers with what it was sent, and then with a lot.
          container("port", "while :; do nc -l -p 8080 -e sh -c 'read x; echo got $x; seq 1 300000'; done"),
          container("six", "busybox httpd -f -p [::1]:8086 -h /etc"),
          container("user", "trap 'exit 0' TERM; while :; do sleep 0.1; done", { securityContext: { runAsUser: 1000 } }),
          container("terminal", "trap 'exit 0' TERM; while :; do sleep 0.1; done", { tty: true }),
          container("input", "while read x; do echo heard $x; done; echo over", { stdin: true, stdinOnce: true }),
        ],
      },
    } as corev1.Pod);
    await node.until(
      () => node.get<corev1.Pod>("pods", "default", "p"),
      (pod) => pod?.status?.containerStatuses?.every(({ state }) => state?.running !== undefined) === true,
      60_000,
    );
  });
  afterAll(async () => {
    await node?.close();
    await rm(directory, { recursive: true, force: true });
  });

  const command = (request: Omit<StreamRequest, "url">, ...argv: string[]): Promise<{ stdout: string; stderr: string; status: string }> => {
    const query = new URLSearchParams([
      ["output", "1"],
      [request.tty === true ? "tty" : "error", "1"],
    ]);
    for (const part of argv) query.append("command", part);
    if (request.text !== undefined) query.append("input", "1");
    return node.call("command", { ...request, tls, url: `${base}/exec/default/p/c?${query}` });
  };

  it("authenticates a request for /healthz like any other", async () =>
    expect((await node.run("curl", "--silent", "--insecure", `${base}/healthz`)).text).toContain("Unauthorized"));

  it.each(transports)("tells exit codes, every time, over %s %s", async (transport, protocol) => {
    for (let round = 0; round < 5; round += 1) {
      const { stdout, stderr, status } = await command({ transport, protocol }, "sh", "-c", "echo out; echo err >&2; exit 3");
      expect([stdout, stderr]).toEqual(["out\n", "err\n"]);
      expect(status).toContain(/^v[45]/.test(protocol) ? '"causes":[{"reason":"ExitCode","message":"3"}]' : "exit code 3");
    }
    expect((await command({ transport, protocol }, "true")).status).toBe(
      /^v[45]/.test(protocol) ? '{"metadata":{},"status":"Success"}' : "",
    );
    expect((await command({ transport, protocol }, "nosuchprogram")).status).toContain("executable file not found in $PATH");
  });

  it.each(newest)("carries megabytes to a slow reader over %s %s", async (transport, protocol) => {
    const { stdout } = await command({ transport, protocol, idleMs: 300 }, "seq", "1", "300000");
    expect(stdout === numbers).toBe(true);
  });

  it.each([["ws", "v5.channel.k8s.io"] as const, ["spdy", "v4.channel.k8s.io"] as const])(
    "carries megabytes of input and its end over %s %s",
    async (transport, protocol) => {
      const { stdout, status } = await command({ transport, protocol, text: numbers }, "sh", "-c", "sleep 0.3; cat; exit 4");
      expect(stdout === numbers).toBe(true);
      expect(status).toContain('"message":"4"');
    },
  );

  // Over the older WebSocket protocols containerd takes a missing input for one that has ended, and a terminal ends with its input.
  it.each([["ws", "v5.channel.k8s.io"] as const, ["spdy", "v4.channel.k8s.io"] as const])(
    "sizes a terminal over %s %s",
    async (transport, protocol) => {
      // containerd may drop what a terminal says right before it closes.
      const script = "until stty size | grep -q 33; do sleep 0.05; done; stty size; sleep 0.5";
      const { stdout } = await command({ transport, protocol, tty: true, size: { Width: 120, Height: 33 } }, "sh", "-c", script);
      expect(stdout).toContain("33 120\r\n");
    },
  );

  it("ends a terminal whose command exits at once, every time", async () => {
    const request = { transport: "ws", protocol: "v5.channel.k8s.io", tty: true } as const;
    for (let round = 0; round < 10; round += 1) {
      const results = await Promise.all(Array.from({ length: 8 }, () => command(request, "sh", "-c", "exit 5")));
      for (const { status } of results) expect(status).toContain('"message":"5"');
    }
  });

  it.each([
    ["ws", "v4.channel.k8s.io"],
    ["ws", "v4.base64.channel.k8s.io"],
    ["spdy", "portforward.k8s.io"],
  ] as const)("forwards a port from the first byte to the last over %s %s", async (transport, protocol) => {
    const forward = (port: number): Promise<{ answer: string; error: string }> =>
      node.call("port", { transport, protocol, tls, text: "hello\n", url: `${base}/portForward/default/p?port=${port}` }, port);
    const { answer, error } = await forward(8080);
    expect(error).toBe("");
    expect(answer === `got hello\n${numbers}`).toBe(true);
    expect((await forward(9)).error).toContain("connection refused");
  });

  // containerd looks "localhost" up, which not every host knows for IPv6.
  if (runtime === "lenj")
    it("forwards to a port that only IPv6 has", async () => {
      const request = {
        transport: "spdy",
        protocol: "portforward.k8s.io",
        tls,
        text: "GET /passwd HTTP/1.0\r\n\r\n",
        url: `${base}/portForward/default/p`,
      };
      await node.until(
        () => node.call<{ answer: string }>("port", request, 8086),
        ({ answer }) => answer.includes("root:x:0:0"),
      );
    });

  it("lets a user other than root open its input by name", async () => {
    const url = `${base}/exec/default/p/user?input=1&output=1&error=1&command=cat&command=/dev/stdin`;
    const request = { transport: "spdy", protocol: "v4.channel.k8s.io", tls, url, text: "mine" };
    expect(await node.call("command", request)).toMatchObject({ stdout: "mine", stderr: "" });
  });

  it("begins its answer to who follows a log that is empty", async () => {
    const follow = `require("https").get(process.argv[1], { ...${JSON.stringify(tls)}, rejectUnauthorized: false, timeout: 20000 }, ({ statusCode }) => { console.log(statusCode); process.exit(0); }).on("timeout", () => process.exit(1))`;
    expect((await node.run(process.execPath, "-e", follow, `${base}/containerLogs/default/p/c?follow=true`)).text).toBe("200\n");
  });

  it("runs a command for a plain request", async () => {
    const post = `require("https").request(process.argv[1], { ...${JSON.stringify(tls)}, method: "POST", rejectUnauthorized: false }, (reply) => reply.pipe(process.stdout)).end()`;
    expect((await node.run(process.execPath, "-e", post, `${base}/run/default/p/c?cmd=echo+a+b`)).text).toBe("a b\n");
  });

  it("attaches: input to the container, its output to the client, the end to both", async () => {
    const url = `${base}/attach/default/p/input?input=1&output=1&error=1`;
    const { stdout, status } = await node.call<{ stdout: string; status: string }>("command", {
      transport: "ws",
      protocol: "v5.channel.k8s.io",
      tls,
      url,
      text: "one\ntwo\n",
    });
    expect(stdout).toBe("heard one\nheard two\nover\n");
    expect(status).toContain("Success");
  });

  it("says why it refuses, in upstream's words", async () => {
    const asked = { transport: "spdy", protocol: "v4.channel.k8s.io", tls } as const;
    const refusal = (path: string): Promise<string> =>
      node.call("command", { ...asked, url: `${base}${path}` }).then(
        () => "accepted",
        (error: Error) => error.message,
      );
    expect(await refusal("/exec/default/p/none?output=1&command=ls")).toContain('Error: container not found ("none")');
    expect(await refusal("/attach/default/p/none?output=1")).toContain("Error: container none not found in pod p_default");
    expect(await refusal("/attach/default/p/terminal?output=1&error=1")).toContain("tty and stderr cannot both be true");
    expect(await refusal("/exec/default/other/c?output=1&command=ls")).toContain("Error: pod does not exist");
    expect(await refusal("/exec/default/p/c?command=ls")).toContain("Error: you must specify at least 1 of stdin, stdout, stderr");
  });
});
