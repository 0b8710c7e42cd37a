// docs/how-to/failover.md
// @jest-quiet: Patroni's timers belong to the example.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { describeLab, repository } from "./lab.js";
import { readPage } from "./page.js";
import { Reader } from "./reader.js";

describeLab("the tutorial on a database's failover", () => {
  let reader: Reader;

  beforeAll(() => {
    reader = new Reader().rootlessIfRequested();
    reader.timeoutMs = 600_000;
  });
  afterAll(() => reader.close(), 120_000);

  it("loses commits of an isolated primary, and none with synchronous_mode", async () => {
    const suite = new Map(readPage("docs/how-to/failover.md").files).get("failover.yaml") ?? "";
    expect(suite).toContain(readFileSync(`${repository}examples/chaos/patroni/failover.yaml`, "utf8"));
    writeFileSync(`${reader.folder}/failover.yaml`, suite);
    await reader.type("lenj up --compact --nodes 3 --volatile-volumes");
    await reader.type("sh examples/chaos/image.sh patroni > patroni.tar && lenj image load patroni.tar");
    await reader.type("lenj kubectl apply -f examples/chaos/patroni/manifests.yaml");
    await reader.type("lenj kubectl rollout status statefulset/db");
    const output = await reader.type("lenj experiment suite failover.yaml --fault isolate-pod").catch((error: Error) => error.message);
    expect(output).toMatch(/^synchronous=false +isolate-pod +[\d.]+ s +[\d.]+ s +\d+ +[\d.]+ s +none +FAILED\b/m);
    expect(output).toMatch(/^synchronous=true +isolate-pod +[\d.]+ s +[\d.]+ s +none +- +none +PASSED\b/m);
    const links = readFileSync(`${reader.folder}/failover.runs/index.html`, "utf8").match(/(?<=href=")[^"]+/g) ?? [];
    expect(links.map((link) => existsSync(`${reader.folder}/failover.runs/${link}`))).toEqual([true, true]);
    expect(await reader.type("lenj experiment judge failover.runs/2.run")).toMatch(/member db-\d: [1-9]\d* acknowledged, 0 lost/);
    await reader.type("lenj down --purge");
  }, 900_000);
}, ["python"]);
