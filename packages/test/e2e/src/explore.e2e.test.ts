// `lenj experiment explore` on a real lab, with power failures under Redis.
import { readFileSync, writeFileSync } from "node:fs";
import { parse } from "yaml";
import { describeLab } from "./lab.js";
import { Reader } from "./reader.js";

/** Seed 3 draws no power-off, and seed 4 draws one. Without a rewind, a second run could not create the ConfigMap. */
const experimentOn = (service: string): string => `
name: Random faults
duration: 3s
manifests: [examples/chaos/power-loss/manifests.yaml]
setup: [{ run: kubectl create configmap once }]
load: { stores: [{ name: db, kind: redis, address: "${service}:6379", timeout: 1s }] }
random:
  from: 1s
  every: 1s
  choose: [{ pause: scheduler-1, for: 100ms }, { power-off: node/random, for: 1s }]
`;

describeLab("an exploration", () => {
  let reader: Reader;

  beforeAll(async () => {
    reader = new Reader().rootlessIfRequested();
    reader.timeoutMs = 800_000;
    await reader.bringUp(["lenj up --compact"], "--nodes 1");
    await reader.type("sh examples/chaos/image.sh redis > redis.tar && lenj image load redis.tar");
    for (const service of ["safe", "fast"]) writeFileSync(`${reader.folder}/${service}.yaml`, experimentOn(service));
  }, 300_000);
  afterAll(() => reader.close(), 120_000);

  it("stops at the first seed that loses writes, and shrinks it to the power-off", async () => {
    const said = await reader.type("script -qec 'lenj experiment explore fast.yaml --seed 3' /dev/null || echo exit code $?");
    expect(said).toMatch(/Run 2, at \d+% of the budget.*powered off.*Attempt 1 has /s);
    expect(said).toMatch(/Seed 3, 2 faults: PASSED.*faults?: FAILED.*client db: \d+ lost write.*needs 1 of .*exit code 1/s);
    expect(said).not.toMatch(/FAILED.*Seed \d/s);
    const { random, faults } = parse(readFileSync(`${reader.folder}/fast.shrunk.yaml`, "utf8"));
    expect([random, faults]).toEqual([undefined, [expect.objectContaining({ "power-off": "node-1", seed: expect.any(Number) })]]);
    expect(await reader.lab.mustLenj("snapshot", "list")).toContain("No snapshots");
  }, 900_000);

  it("finds nothing with fsync, and says what it did not check", async () => {
    const said = await reader.type("lenj experiment explore safe.yaml --seed 4 --budget 1s");
    expect(said).toMatch(/2 faults: PASSED.*not checked in 1 run: failures and outages of client db.*No failure in 1 run/s);
    expect(said).not.toMatch(/never drawn|loss of unsynced writes/);
  }, 400_000);
}, ["fuse", "redis", "script"]);
