// `lenj experiment explore` on a real lab, with power failures under Redis.
import { readFileSync, writeFileSync } from "node:fs";
import { parse } from "yaml";
import { describeLab } from "./lab.js";
import { Reader } from "./reader.js";

const manifests = "examples/chaos/power-loss/manifests.yaml";

/** Seed 3 draws no power-off, and seed 4 draws one. Without a cleanup, a second run could not create the ConfigMap. */
const experimentOn = (service: string): string => `
name: Random faults
duration: 3s
manifests: [${manifests}]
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
    expect(said).not.toMatch(/Rewinding.*Seed 4/s);
    const { random, faults } = parse(readFileSync(`${reader.folder}/fast.shrunk.yaml`, "utf8"));
    expect([random, faults]).toEqual([undefined, [expect.objectContaining({ "power-off": "node-1", seed: expect.any(Number) })]]);
    expect(await reader.lab.mustLenj("snapshot", "list")).toContain("No snapshots");
  }, 900_000);

  it("finds nothing with fsync, and says what it did not check", async () => {
    const said = await reader.type("lenj experiment explore safe.yaml --seed 4 --budget 1s");
    expect(said).toMatch(/2 faults: PASSED.*not checked in 1 run: failures and outages of client db.*No failure in 1 run/s);
    expect(said).not.toMatch(/never drawn|loss of unsynced writes/);
  }, 400_000);

  /** Runs the experiment twice. Each run fails unless its setup succeeds. */
  async function runTwice(name: string, rest: object): Promise<string> {
    const faults = [{ name: "pause", at: "0s", pause: "scheduler-1", for: "100ms", allow: "no-hits" }];
    writeFileSync(`${reader.folder}/${name}.yaml`, JSON.stringify({ name, duration: "1s", load: { writes: {} }, faults, ...rest }));
    const said = await reader.type(`lenj experiment suite ${name}.yaml --repeat 2`);
    expect(said).toMatch(/^Run 1: .*PASSED.*^Run 2: [^\n]*PASSED/ms);
    return said;
  }

  const writeOnce = (file: string): string => `[ ! -e ${file} ] && echo > ${file}`;

  it("removes pods, claims and pulled images from a fork that keeps running", async () => {
    const setup = [
      {
        run: 'test -z "$(kubectl get pods,pvc,pv,events -o name | grep redis)" && ! grep -qs redis "$LENJ_STATE"/hosts/*/runtime/images.json',
      },
      { run: `kubectl apply -f ${manifests} && kubectl rollout status statefulset/redis` },
      { in: "pod/redis-0", run: writeOnce("/data/mark") },
    ];
    expect(await runTwice("clean", { setup })).not.toContain("Rewinding");
  }, 400_000);

  it("rewinds the fork after a command on a node", async () => {
    const setup = [{ run: `lenj shell node-1 -- sh -c '${writeOnce("/etc/mark")}'` }];
    expect(await runTwice("shell", { setup })).toContain("Rewinding the fork, because a command of the experiment ran `lenj`");
  }, 400_000);

  it("rewinds the volumes of a workload that the snapshot has", async () => {
    await reader.lab.must(["apply", "-f", `${reader.folder}/${manifests}`]);
    await reader.lab.must(["rollout", "status", "statefulset/redis"]);
    const setup = [
      { run: `until kubectl exec redis-0 -- sh -c :; do sleep 0.2; done` },
      { in: "pod/redis-0", run: writeOnce("/data/mark") },
    ];
    expect(await runTwice("resident", { setup })).toContain("Rewinding the fork, because pod default/redis-0 is part of the snapshot");
  }, 400_000);
}, ["fuse", "redis", "script"]);
