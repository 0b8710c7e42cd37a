import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { SupervisedProcess } from "../../drivers/supervised-process.js";
import { Gateway } from "./gateway.js";

it("starts the proxy again for a user who comes while it stops", async () => {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const healthPort = (probe.address() as AddressInfo).port;
  await once(probe.close(), "close");
  // It still responds after SIGTERM, as a proxy does that waits for a CPU.
  const script = `process.on("SIGTERM", () => {}); require("http").createServer((_, r) => r.end("ok")).listen(${healthPort}, "127.0.0.1")`;
  const directory = mkdtempSync(`${tmpdir()}/lenj-gateway-`);
  const proxy = new SupervisedProcess({
    signals: { send: (pid, signal) => void process.kill(pid, signal), observe: () => "runs" },
    spec: { name: "gateway" },
    logFile: `${directory}/log`,
    command: () => ({ program: process.execPath, args: ["-e", script], env: {}, entersPidNamespace: false }),
    onEvent: () => {},
  });
  const gateway = new Gateway(proxy, { healthPort });
  try {
    await gateway.acquire();
    const first = proxy.pid();
    await Promise.all([gateway.release(), gateway.acquire()]);
    expect(proxy.phase).toBe("running");
    expect(proxy.pid()).not.toBe(first);
  } finally {
    await proxy.stop(0, "SIGKILL");
    rmSync(directory, { recursive: true });
  }
}, 60_000);
