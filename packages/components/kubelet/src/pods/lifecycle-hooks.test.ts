import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { PlainHTTPError } from "../probes/http-get.js";
import { pod } from "../testing/pod-fixtures.js";
import { runHook } from "./lifecycle-hooks.js";
import type { PodPorts } from "./pod-ports.js";

const container: corev1.Container = { name: "app" };
const input = { pod: pod({}), containerID: "c1", container, podIP: "10.0.0.1", timeoutMs: 30_000 };

describe("runHook()", () => {
  const asked: string[] = [];
  const clock = new ManualClock();
  const ports = {
    clock,
    getHTTP: (action: corev1.HTTPGetAction) => {
      asked.push(`GET ${action.path}`);
      return Promise.resolve({ code: action.path === "/missing" ? 404 : 200 });
    },
  } as unknown as PodPorts;

  it("asks the container's server, and takes any answer", async () => {
    await runHook(ports, { httpGet: { path: "/drain", port: 80 } }, input);
    await runHook(ports, { httpGet: { path: "/missing", port: 80 } }, input);
    expect(asked).toEqual(["GET /drain", "GET /missing"]);
  });

  it("runs a command, and says how it failed", async () => {
    const cri = { execSync: async () => ({ exitCode: 3, stdout: Buffer.from("\x1b[1mtoo "), stderr: Buffer.from("early") }) };
    await expect(runHook({ ...ports, cri } as never, { exec: { command: ["drain", "all"] } }, input)).rejects.toThrow(
      `Exec lifecycle hook ([drain all]) for Container "app" in Pod "web_shop(u1)" failed - error: command 'drain all' exited with 3: early, message: "\\x1b[1mtoo early"`,
    );
  });

  it("sleeps as long as it is told, and no longer than there is time", async () => {
    let isOver = false;
    const slept = runHook(ports, { sleep: { seconds: 60 } }, input).then(() => (isOver = true));
    clock.advance(29_999);
    await Promise.resolve();
    expect(isOver).toBe(false);
    clock.advance(1);
    await slept;
  });

  it("fails for a tcpSocket", () => expect(runHook(ports, { tcpSocket: { port: 80 } }, input)).rejects.toThrow("invalid handler"));

  it("needs a host in the node's network", async () => {
    await expect(runHook(ports, { httpGet: { port: 80 } }, { ...input, podIP: "" })).rejects.toThrow("failed to find networking container");
    await runHook(ports, { httpGet: { port: 80, host: "127.0.0.1" } }, { ...input, podIP: "" });
  });

  it("repeats an HTTPS request to a plain server over HTTP, without credentials, and records that", async () => {
    const getHTTP = jest.fn().mockRejectedValueOnce(new PlainHTTPError("plain")).mockResolvedValue({ code: 200 });
    const events = { record: jest.fn() };
    const httpHeaders = ["Authorization", "X-Role"].map((name) => ({ name, value: "a" }));
    await runHook({ ...ports, getHTTP, events }, { httpGet: { port: 80, scheme: "HTTPS", httpHeaders } }, input);
    expect(getHTTP.mock.calls[0][2]).toEqual({ timeoutMs: 0, sender: "lifecycle" });
    expect(getHTTP.mock.calls[1][0]).toEqual({ port: 80, scheme: "HTTP", httpHeaders: [{ name: "X-Role", value: "a" }] });
    expect(events.record.mock.calls[0][2]).toBe("LifecycleHTTPFallback");
  });
});

it("gives the command of a hook without a limit no timeout", async () => {
  const execSync = jest.fn().mockResolvedValue({ exitCode: 0 });
  await runHook({ cri: { execSync } } as never, { exec: { command: ["load"] } }, { ...input, timeoutMs: 0 });
  expect(execSync.mock.calls[0][2]).toBe(0);
});
