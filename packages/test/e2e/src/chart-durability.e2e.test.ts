// docs/how-to/chart-durability.md
//
// A sync on the host, like Redis's own fsync, hides the loss only if it falls between the last write and the cut, in all three cuts.
import { mkdirSync, readFileSync } from "node:fs";
import { installHelm } from "./helm.js";
import { describeLab } from "./lab.js";
import { Reader } from "./reader.js";

const verdictOf = (output: string): string[] | null => output.match(/(BROKEN|UNPROVEN).*|^(PASSED|FAILED|INCONCLUSIVE)/gm);

describeLab("the tutorial on a chart's durability", () => {
  let reader: Reader;
  const cutPower = (): Promise<string> =>
    reader.type("lenj experiment run examples/chaos/chart-durability/outage.yaml --report report.html");

  beforeAll(async () => {
    reader = new Reader().rootlessIfRequested();
    const tools = `${reader.folder}/tools`;
    mkdirSync(tools);
    await installHelm(tools);
    await reader.type(`export PATH=${tools}/helm:$PATH`);
  }, 300_000);
  afterAll(() => reader.close(), 120_000);

  it("loses acknowledged writes with the chart's defaults, and none after the upgrade", async () => {
    await reader.type("lenj up --compact --nodes 1 --volatile-volumes");
    // Each command has a shell of its own.
    const kubeconfig = await reader.type('eval "$(lenj env)"', {}, "echo $KUBECONFIG");
    await reader.type(`export KUBECONFIG=${kubeconfig}`);
    await reader.type("sh examples/chaos/image.sh redis > redis.tar && lenj image load redis.tar");
    await reader.type("helm install db examples/chaos/chart-durability/chart --wait");
    const failed = await cutPower().catch((error: Error) => error.message);
    expect(verdictOf(failed)).toEqual([expect.stringMatching(/client db: \d+ lost write/), "FAILED"]);
    expect(failed).toMatch(/pvc\/default\/data-db-0 lost .* bytes in appendonlydir/);
    expect(readFileSync(`${reader.folder}/report.html`, "utf8")).toMatch(/\d+ lost write/);

    expect(await reader.type("helm show values examples/chaos/chart-durability/chart")).toContain("appendfsync: everysec");
    await reader.type("helm upgrade db examples/chaos/chart-durability/chart --set appendfsync=always --wait");
    const passed = await cutPower();
    expect(verdictOf(passed)).toEqual(["PASSED"]);
    // The new pod's volume must be volatile too.
    expect(passed).not.toContain("loss of unsynced writes");
    expect(await reader.type("lenj experiment compare")).toMatch(/^client db: consistency .*lost write.*linearizable/m);
    await reader.type("lenj down --purge");
  }, 600_000);
}, ["fuse", "redis", "downloads", "python"]);
