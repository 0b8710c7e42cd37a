// Runs the test files that runner.mjs sends, one after another, with jest-circus.
// `jest` has mock functions and `setTimeout`. There are no module mocks, fake timers, retries or snapshots.
import { pathToFileURL } from "node:url";
import { jestExpect as expect } from "@jest/expect";
import { createEmptyTestResult } from "@jest/test-result";
import * as circus from "jest-circus";
import { ModuleMocker } from "jest-mock";
import { reportCommands } from "./commands.mjs";
import { mapStack } from "./map-stack.mjs";

const mocker = new ModuleMocker(globalThis);
const jest = {
  fn: mocker.fn.bind(mocker),
  spyOn: mocker.spyOn.bind(mocker),
  restoreAllMocks: mocker.restoreAllMocks.bind(mocker),
  setTimeout: (testTimeout) => circus.setState({ ...circus.getState(), testTimeout }),
};
const { describe, test, it, beforeAll, beforeEach, afterAll, afterEach } = circus;
Object.assign(globalThis, { jest, expect, describe, test, it, beforeAll, beforeEach, afterAll, afterEach });

// An ordinary user's PATH lacks the directories of ip, nft and mkfs.
process.env.PATH += ":/usr/sbin:/sbin";

// Each Node.js that a test starts would parse these certificates, for longer than the rest of its start takes. A file that declares
// the need "downloads" gets them back (packages/lib/base/src/testing/needs.ts).
if (process.env.NODE_EXTRA_CA_CERTS !== undefined) process.env.LENJ_TEST_CA_CERTS = process.env.NODE_EXTRA_CA_CERTS;

/** Tests run as compiled by tsc: a package's src/x.test.ts is its dist/x.test.js. */
const compiledPath = (path) => path.replace(/(\/(?:packages\/[^/]+\/[^/]+|scripts))\/src\//, "$1/dist/").replace(/\.ts$/, ".js");
// Jest's timers do not fire while the event loop is blocked, so the runner also keeps the time.
circus.addEventHandler(({ name, test, hook }, { testTimeout }) => {
  const begun = name === "test_fn_start" ? test : name === "hook_start" ? hook : undefined;
  if (begun !== undefined) process.send({ step: { name: begun.name ?? begun.type, timeoutMs: begun.timeout || testTimeout } });
});

/** A file that runs twice in one worker must be evaluated twice. */
let runs = 0;

async function run({ path, config, globalConfig, env }) {
  Object.assign(process.env, env);
  delete process.env.NODE_EXTRA_CA_CERTS;
  const { expand, testTimeout, maxConcurrency, testNamePattern } = globalConfig;
  circus.resetState();
  circus.setState({
    ...circus.getState(),
    expand,
    maxConcurrency,
    testTimeout: testTimeout || 5_000,
    testNamePattern: testNamePattern ? new RegExp(testNamePattern, "i") : null,
  });
  expect.setState({ expand, testPath: path });
  const start = Date.now();
  for (const file of config.setupFiles) await import(pathToFileURL(file));
  await import(`${pathToFileURL(compiledPath(path))}?run=${++runs}`);
  const { testResults, unhandledErrors: strays } = await circus.run();
  const unhandledErrors = strays.map(mapStack);
  process.emit("testFileEnd");
  jest.restoreAllMocks();
  reportCommands(path);

  const tests = testResults.map(describeTest);
  const having = (status) => tests.filter((one) => one.status === status);
  const failures = having("failed").map(
    (one) => `  ● ${[...one.ancestorTitles, one.title].join(" › ")}\n\n${one.failureMessages.join("\n")}\n`,
  );
  const [empty, runtime] = [createEmptyTestResult(), Date.now() - start];
  return {
    ...empty,
    displayName: config.displayName,
    failureMessage: [...failures, ...unhandledErrors].join("\n") || null,
    numFailingTests: having("failed").length,
    numPassingTests: having("passed").length,
    numPendingTests: having("pending").length,
    numTodoTests: having("todo").length,
    perfStats: { ...empty.perfStats, start, end: start + runtime, runtime, slow: runtime / 1_000 > config.slowTestThreshold },
    testExecError: unhandledErrors.length > 0 ? { message: unhandledErrors.join("\n"), stack: "" } : undefined,
    testFilePath: path,
    testResults: tests,
  };
}

const describeTest = ({ testPath, duration, errors, status }) => ({
  ancestorTitles: testPath.slice(1, -1),
  title: testPath.at(-1),
  fullName: testPath.slice(1).join(" "),
  duration,
  failureDetails: [],
  failureMessages: errors.map(mapStack),
  status: { skip: "pending", todo: "todo" }[status] ?? (errors.length > 0 ? "failed" : "passed"),
});

process.on("message", (request) =>
  run(request).then(
    (result) => process.send({ result }),
    (error) => process.send({ error: { message: error?.message ?? String(error), stack: mapStack(error?.stack ?? "") } }),
  ),
);
process.on("disconnect", () => process.exit(0));

function onStrayError(thrown) {
  const { currentlyRunningTest, unhandledErrors } = circus.getState();
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  (currentlyRunningTest?.errors ?? unhandledErrors).push([error, error]);
}
process.on("unhandledRejection", onStrayError);
process.on("uncaughtException", onStrayError);
