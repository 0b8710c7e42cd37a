// The runner of all other tests (scripts/jest-native), and its queue.
import { readFileSync, writeFileSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import { repository, run } from "./lab.js";

const { Queue, shardsOf } = await import(`${repository}scripts/test/queue.mjs`);

it("reports every kind of failure, and the command line and CPU time of a process that a test started", async () => {
  const directory = temporaryDirectory("runner");
  const files = {
    passes: `import { spawnSync } from "node:child_process";
      it("a", () => void spawnSync(process.execPath, ["-e", "while (process.cpuUsage().user < 500000);"]));`,
    starts: `import { execFile } from "node:child_process";
      it("a", () => new Promise((resolve) => execFile(process.execPath, ["--version"], () => resolve())));
      it.skip("b", () => execFile(process.execPath, ["--help"]));`,
    fails: 'it("a", () => expect(1).toBe(2));',
    hook: 'afterAll(() => { throw new Error("a"); }); it("a", () => {});',
    rejects: 'it("a", async () => { Promise.reject(new Error("a")); await new Promise((resolve) => setImmediate(resolve)); });',
    loads: 'throw new Error("a");',
    exits: 'it("a", () => process.exit(0));',
    hangs: 'it("a", () => new Promise(() => {}), 10);',
    blocks: 'it("a loop", () => { for (;;); }, 10);',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(`${directory}/${name}.test.mjs`, text);
  const config = {
    rootDir: directory,
    displayName: "unit",
    testMatch: ["**/*.test.mjs"],
    runner: `${repository}scripts/jest-native/runner.mjs`,
    transform: {},
    testTimeout: 30_000,
    cache: false,
    cacheDirectory: `${directory}/cache`,
  };
  const env = {
    ...process.env,
    LENJ_TEST_BUILT: "1",
    LENJ_TEST_OVERDUE_MS: "1000",
    LENJ_TEST_TIMES: `${directory}/times`,
    LENJ_TEST_COMMANDS: `${directory}/commands`,
    LENJ_E2E_STATE: undefined,
  };
  const { code, stdout } = await run(
    process.execPath,
    ["node_modules/jest/bin/jest.js", "--json", "--maxWorkers=2", "--config", JSON.stringify(config)],
    { env },
  );
  const results: { name: string; status: string }[] = JSON.parse(stdout).testResults;
  expect([code, results.length]).toEqual([1, 9]);
  expect(stdout).toContain('stuck in \\"a loop\\"');
  expect(
    results
      .filter(({ status }) => status !== "failed")
      .map(({ name }) => name)
      .sort(),
  ).toEqual([`${directory}/passes.test.mjs`, `${directory}/starts.test.mjs`]);
  const observed = readFileSync(`${directory}/commands`, "utf8").split("\n");
  expect(JSON.parse(observed.find((line) => line.includes("starts.test")) ?? "").commands).toEqual([`${process.execPath} --version`]);
  const times = readFileSync(`${directory}/times`, "utf8").split("\n");
  if (process.platform === "linux") expect(JSON.parse(times.find((line) => line.includes("passes")) ?? "").cpu).toBeGreaterThan(0.4);
}, 120_000);

it("points a failure's stack at the TypeScript source", async () => {
  const { mapStack } = await import(`${repository}scripts/jest-native/map-stack.mjs`);
  const [, file = "", line] = /\((\S+\.test\.ts):(\d+):\d+\)/.exec(mapStack(new Error("here").stack)) ?? [];
  expect(readFileSync(file, "utf8").split("\n")[Number(line) - 1]).toContain('new Error("here")');
});

it("hands out every file once, and files of a shared lab only to the first two workers", () => {
  const files = Array.from({ length: 20 }, (_, index) => ({ path: `${index}.e2e.test.ts`, usesSharedLab: index % 2 === 0 }));
  const queue = new Queue(files, 2);
  const taken = [];
  while (queue.hasMoreFor(1)) {
    const running = [5, 4, 3, 2, 1].map((worker) => ({ worker, file: queue.take(worker) })).filter(({ file }) => file !== undefined);
    expect(running.length).toBeGreaterThan(0);
    expect(running.length).toBeLessThan(5);
    for (const { file } of running) queue.finish(file);
    taken.push(...running);
  }
  expect(taken.map(({ file }) => file.path).sort()).toEqual(files.map(({ path }) => path).sort());
  expect(taken.filter(({ worker, file }) => worker > 2 && file.usesSharedLab)).toEqual([]);
});

it.each([1, 2, 3, 7])("puts each file into one of %i shards", (count) => {
  const paths = Array.from({ length: 50 }, (_, index) => `${index}.int.test.ts`);
  const shards: string[][] = shardsOf(paths, count, (path: string) => path.startsWith("1"), 0);
  expect(shards.flat().sort()).toEqual(paths.toSorted());
  expect(shards[0]).toEqual(expect.arrayContaining(paths.filter((path) => path.startsWith("1"))));
  expect(shardsOf(paths.toReversed(), count, (path: string) => path.startsWith("1"), 0)).toEqual(shards);
});

it("starts the files that need a quiet host first, and no other lab beside them", () => {
  const fileOf = (name: string, usesSharedLab: boolean, needsQuiet = false) => ({ path: `${name}.e2e.test.ts`, usesSharedLab, needsQuiet });
  const files = [fileOf("a", true), fileOf("b", false), fileOf("c", true, true), fileOf("d", false, true)];
  const queue = new Queue(files, 2);
  const takeAll = () => [3, 2, 1].flatMap((worker) => queue.take(worker) ?? []);
  for (const expected of [[files[3]], [files[2]], [files[1], files[0]]]) {
    expect(takeAll()).toEqual(expected);
    for (const file of expected) queue.finish(file);
  }
});

it("fills idle time with one short file at a time, but not beside a file that needs a quiet host", () => {
  const [quiet, ...labs] = ["a", "b", "c", "d"].map((name) => ({
    path: `${name}.e2e.test.ts`,
    usesSharedLab: false,
    needsQuiet: name === "a",
  }));
  const short = ["a", "b"].map((name) => ({ path: `${name}.int.test.ts`, usesSharedLab: false }));
  const queue = new Queue([quiet, ...labs, ...short], 2);
  expect([queue.take(1), queue.takeFiller(2)]).toEqual([quiet, undefined]);
  queue.finish(quiet);
  expect([queue.takeFiller(3), queue.takeFiller(4)]).toEqual([short[0], undefined]);
  expect([1, 2, 4].map((worker) => queue.take(worker))).toEqual([labs[0], labs[1], undefined]);
  queue.finish(short[0]);
  expect(queue.takeFiller(3)).toBe(short[1]);
  queue.finish(short[1]);
  expect(queue.takeFiller(3)).toBeUndefined();
});

it("runs a long simulation in the background of a file that needs a quiet host, and leaves it a CPU afterwards", () => {
  const [quiet, ...labs] = ["a", "b", "c"].map((name) => ({ path: `${name}.e2e.test.ts`, usesSharedLab: false, needsQuiet: name === "a" }));
  const path = "packages/components/controller-manager/src/every-fault.test.ts";
  const queue = new Queue([quiet, ...labs, { path, usesSharedLab: false }], 2);
  expect([queue.take(1), queue.takeFiller(2)]).toEqual([quiet, { path, usesSharedLab: false, isBackground: true }]);
  queue.finish(quiet);
  expect([1, 3].map((worker) => queue.take(worker))).toEqual([labs[0], undefined]);
});

it("finishes the files of the shared labs before longer ones, whichever worker asks first", () => {
  const shared = ["a", "b", "c"].map((name) => ({ path: `${name}.e2e.test.ts`, usesSharedLab: true }));
  const long = { path: "packages/test/e2e/src/compose.e2e.test.ts", usesSharedLab: false };
  const queue = new Queue([...shared, long], 2);
  expect([3, 2, 1].map((worker) => queue.take(worker))).toEqual([undefined, shared[0], shared[1]]);
  queue.finish(shared[0]);
  expect([3, 2].map((worker) => queue.take(worker))).toEqual([undefined, shared[2]]);
  queue.finish(shared[1]);
  expect(queue.take(3)).toBe(long);
});
