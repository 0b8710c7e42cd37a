#!/usr/bin/env node
// `npm run differential`: the same requests to Lenj and to etcd, kube-apiserver or a whole control plane; results compared.
import { writeFileSync } from "node:fs";
import { boolFlag, formatUsage, intFlag, listFlag, mapFlag, parseFlags, stringFlag } from "@lenj/component-base";
import { switchesFlag } from "@lenj/component-base/emulation";
import { runDifferential } from "./etcd-differential/run.js";
import { plain } from "./etcd-differential/watch-feed.js";

// grpc-js takes a stack trace for every call, a tenth of this process's time.
Error.stackTraceLimit = 0;
const flags = {
  requests: intFlag("How many requests", 10_000),
  seed: intFlag("Seed of the requests", 1),
  lanes: intFlag("Pairs of servers side by side, each with a seed of its own", 1),
  "differences-max": intFlag("Differences after which to end", 20),
  "kube-apiserver": stringFlag("Path of a kube-apiserver binary: compare the Kubernetes API with it, instead of the store with etcd"),
  kinds: listFlag("With --kube-apiserver: only these kinds, such as Pod,Job"),
  "all-verbs": boolFlag("With --kube-apiserver: try each case with update, patch and apply, instead of letting the seed pick"),
  "feature-gates": switchesFlag("With --kube-apiserver: feature gates for both servers, as Name=true or Name=false"),
  upstream: stringFlag("Directory with the binaries of etcd and Kubernetes: compare whole control planes in twin runs"),
  scenarios: intFlag("With --upstream: about how many scenarios to generate", 300),
  only: listFlag("With --upstream: only these modes (api, controllers, nodes), families or scenarios, such as jobs,pods/17"),
  "shrink-max": intFlag("With --upstream: how many smaller scenarios to try for each kind of difference", 20),
  record: stringFlag(
    "File (--kube-apiserver) or directory (--upstream) to which a selection of upstream's responses is written, for the tests",
  ),
  "record-versions": mapFlag("Record upstream's discovery and OpenAPI: RELEASE=PATH of a kube-apiserver binary or a source tree"),
  "cache-dir": stringFlag("With --kube-apiserver or --upstream: directory in which upstream's responses are kept for the next run"),
};
const { values, problems, help } = parseFlags(flags, process.argv.slice(2));
if (help) {
  process.stdout.write(
    formatUsage("npm run differential --", "Sends the same requests to Lenj and to upstream, and compares the responses.", flags),
  );
  process.exit(0);
}
for (const problem of problems) process.stderr.write(`${problem}\n`);
if (problems.length > 0) process.exit(2);
if (Object.keys(values.recordVersions).length > 0) {
  await (await import("./versions/recording.js")).recordFacts(values.recordVersions);
  process.exit(0);
}
if (values.upstream !== "") await compareControlPlanes();
if (values.kubeApiserver !== "") await compareAPI();
const report = await runDifferential({
  requests: values.requests,
  seed: values.seed,
  lanes: values.lanes,
  differencesMax: values.differencesMax,
  onProgress: (seed, done) => process.stdout.write(`seed ${seed}: ${done} requests\n`),
});
for (const difference of report.differences) process.stdout.write(`${JSON.stringify(difference, plain)}\n`);
for (const [reason, count] of report.known) process.stdout.write(`known, ${count} times: ${reason}\n`);
const asked = [...report.asked].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, times]) => `${name} ${times}`);
process.stdout.write(`asked: ${asked.join(", ")}\n`);
process.stdout.write(
  `seed ${values.seed}: ${report.requests} requests, ${report.errors} errors agreed on, ${report.events} events, ${report.differences.length} differences\n`,
);
process.exit(report.differences.length === 0 ? 0 : 1);

async function compareAPI(): Promise<never> {
  const { runAPIDifferential } = await import("./api-differential/run.js");
  const recording = new (await import("./api-differential/recording.js")).Recording();
  const result = await runAPIDifferential({
    binary: values.kubeApiserver,
    cacheDirectory: values.cacheDir,
    seed: values.seed,
    kinds: values.kinds,
    gates: values.featureGates,
    recording,
    allVerbs: values.allVerbs,
    onProgress: (kind) => process.stderr.write(`${kind}\n`),
  }).catch((error: Error) => {
    process.stderr.write(`${error.message}\n`);
    process.exit(2);
  });
  if (values.record !== "") writeFileSync(values.record, recording.format());
  await new Promise((resolve) => process.stdout.write(result.format(), resolve));
  process.exit(result.differing === 0 ? 0 : 1);
}

async function compareControlPlanes(): Promise<never> {
  const { runAgainstUpstream } = await import("./twin-runs/run.js");
  const interruption = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"]) process.on(name, () => interruption.abort(new Error("Interrupted.")));
  const hasAgreed = await runAgainstUpstream({
    directory: values.upstream,
    seed: values.seed,
    count: values.scenarios,
    only: values.only,
    shrinkAttemptsMax: values.shrinkMax,
    record: values.record,
    cacheDirectory: values.cacheDir,
    signal: interruption.signal,
    print: (text) => process.stdout.write(text),
  }).catch((error: Error) => {
    process.stderr.write(`${error.message}\n`);
    process.exit(2);
  });
  await new Promise((resolve) => process.stdout.write("", resolve));
  process.exit(hasAgreed ? 0 : 1);
}
