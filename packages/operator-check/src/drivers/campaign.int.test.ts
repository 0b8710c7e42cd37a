import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadCheck } from "../file/drivers/load-check.js";
import { runCampaign } from "./campaign.js";

const timeoutMs = 180_000;
const directory = mkdtempSync(join(tmpdir(), "lenj-campaign-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** The operator is a script, in which `call(method, path, body)` sends a request about ConfigMaps. */
function writeCheck(script: string, settings: object = {}): string {
  const client = `
    const { clusters: [{ cluster }], users: [{ user }] } = JSON.parse(require("fs").readFileSync(process.env.KUBECONFIG));
    const headers = { authorization: "Bearer " + user.token, "content-type": "application/json" };
    const ca = atob(cluster["certificate-authority-data"]);
    const call = (method, path, body) => new Promise((resolve) => require("https")
      .request(cluster.server + "/api/v1/namespaces/default/configmaps" + path, { method, headers, ca }, (r) => resolve(r.resume()))
      .end(JSON.stringify(body)));
    setInterval(() => {}, 1e6);`;
  const check = { command: [process.execPath, "operator.cjs"], steps: [{ apply: "map.yaml" }], quiet: "100ms", ...settings };
  writeFileSync(join(directory, "operator.cjs"), client + script);
  writeFileSync(join(directory, "map.yaml"), "{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }");
  writeFileSync(join(directory, "check.yaml"), JSON.stringify(check));
  return join(directory, "check.yaml");
}

describe("a campaign", () => {
  const loop = `(async () => { for (let n = 0; ; n++) await call(n ? "PUT" : "POST", n ? "/b" : "", { metadata: { name: "b" }, data: { n: "" + n } }); })()`;

  it.each([
    ["exits at once", 'console.error("bad flag"); process.exit(3)', {}, /exited \(exit code 3\) before it connected.*bad flag/s],
    ["never connects", "", { timeout: "1s" }, /did not connect to the cluster within 1 s/],
    ["writes nothing", 'call("GET", "")', {}, /wrote nothing/],
    ["never settles", loop, {}, /did not settle.*"update configmaps\/b" in a hot loop/],
  ])(
    "cannot check an operator that %s",
    async (_, script, settings, message) => {
      await expect(runCampaign(await loadCheck(writeCheck(script, settings)), { jobs: 1 })).rejects.toThrow(message);
    },
    timeoutMs,
  );

  it.each(["campaign", "worker"])(
    "leaves no descendant of the operator when the %s gets SIGKILL",
    async (victim) => {
      const server = createServer().listen(0, "127.0.0.1");
      await once(server, "listening");
      // The connection lasts as long as the operator's child, which sends the worker's process ID.
      const child = `require("net").connect(${(server.address() as AddressInfo).port}, "127.0.0.1").write(process.argv[1])`;
      const file = writeCheck(`require("child_process").spawn(process.execPath, ["-e", '${child}', process.ppid])`, { timeout: "1h" });
      const script = `
        const [{ runCampaign }, { loadCheck }] = await Promise.all(process.argv.slice(2).map((url) => import(url)));
        await runCampaign(await loadCheck(process.argv[1]), { jobs: 1 });`;
      const modules = ["drivers/campaign", "file/drivers/load-check"].map((name) => new URL(`../../dist/${name}.js`, import.meta.url).href);
      const campaign = spawn(process.execPath, ["--input-type=module", "-e", script, file, ...modules], { stdio: "ignore" });
      try {
        const [socket] = (await once(server, "connection")) as [Socket];
        const worker = Number(String((await once(socket, "data"))[0]));
        const ends = Promise.all([once(campaign, "exit"), once(socket, "close")]);
        process.kill(victim === "worker" ? worker : Number(campaign.pid), "SIGKILL");
        expect((await ends)[0]).toEqual(victim === "worker" ? [1, null] : [null, "SIGKILL"]);
      } finally {
        campaign.kill("SIGKILL");
        server.close();
      }
    },
    timeoutMs,
  );
});
