import { createSocket } from "node:dgram";
import { once } from "node:events";
import { outcomeOf } from "@lenj/base";
import { describeNeeding } from "@lenj/base/testing";
import { architecture, spawnProgram } from "./drivers/spawn.js";
import { assembleUDPQuery } from "./udp-query.js";

describeNeeding([{ what: "Linux", isMet: () => process.platform === "linux" }], "a UDP query", () => {
  const ask = (port: number, timeoutsMs: number[]) =>
    spawnProgram(assembleUDPQuery(architecture(), { address: "127.0.0.1", port, query: Buffer.from("ping"), timeoutsMs }));

  it("is repeated from a new port, and prints the response", async () => {
    const [server, ports] = [createSocket("udp4"), new Set<number>()];
    server.on("message", (query, { port }) => ports.add(port).size === 3 && server.send(`${query} pong`, port, "127.0.0.1"));
    await once(server.bind(0, "127.0.0.1"), "listening");
    const child = ask(server.address().port, [10, 10, 60_000]);
    try {
      expect(String(child.stdout && (await once(child.stdout, "data")))).toBe("ping pong");
    } finally {
      child.kill("SIGKILL");
      server.close();
    }
  });

  it("waits between attempts that are refused", async () => {
    const server = createSocket("udp4");
    await once(server.bind(0, "127.0.0.1"), "listening");
    // A connected socket keeps the port, and refuses all other senders.
    await new Promise<void>((resolve) => server.connect(server.address().port, "127.0.0.1", resolve));
    const startedMs = performance.now();
    const outcome = await outcomeOf(ask(server.address().port, [50, 100]));
    server.close();
    expect(outcome).toEqual({ code: 0, stdout: "", stderr: "" });
    expect(performance.now() - startedMs).toBeGreaterThanOrEqual(150);
  });
});
