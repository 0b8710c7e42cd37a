// A supervisor survives what its surroundings do to it, and ends at an error of its own.
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { describeLab, directoryForLab, eventually, Lab } from "./lab.js";

/** Has the supervisor run the file `bug` once, as if that were its own code. */
const preload = `const fs = require("node:fs"), file = __dirname + "/bug";
if (/supervise[\\w-]*\\.js$/.test(process.argv[1]))
  setInterval(() => {
    if (!fs.existsSync(file) || fs.statSync(file).size === 0) return;
    const code = fs.readFileSync(file, "utf8");
    fs.rmSync(file);
    eval(code);
  }, 100).unref();`;

async function reset(port: number): Promise<void> {
  const socket = connect(port, "127.0.0.1", () => socket.write("GET / HTTP/1.1\r\n", () => socket.resetAndDestroy()));
  await once(socket, "close").catch(() => {});
}

describeLab("a supervisor", () => {
  it.each([
    ["namespaces", 'Promise.reject(new Error("planted"))'],
    ["process", 'throw new Error("planted")'],
  ])(
    "of the %s backend survives resets and a deleted log, but not `%s`",
    async (backend, bug) => {
      const directory = directoryForLab("e2e-errors");
      const lab = new Lab(`${directory}/lab`, directory);
      writeFileSync(`${directory}/preload.cjs`, preload);
      lab.prefix = ["env", `NODE_OPTIONS=--require=${directory}/preload.cjs`];
      try {
        await lab.up("--backend", backend, "--compact", "--nodes", "1");
        const { ports } = JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: Record<string, number | number[]> };
        await Promise.all(Object.values(ports).flat().map(reset));
        rmSync(`${lab.state}/logs/store-1.log`);
        await lab.must(["create", "configmap", "kept"]);

        writeFileSync(`${directory}/bug`, bug);
        await eventually("the lab to be down", async () => (await lab.lenj("status")).stderr.includes("is not running"));
        expect(readFileSync(`${lab.state}/logs/supervisor.log`, "utf8")).toMatch(/^Error: planted\n +at /m);
        await lab.up();
        await lab.must(["get", "configmap", "kept"]);
      } finally {
        await lab.down();
      }
    },
    300_000,
  );
});
