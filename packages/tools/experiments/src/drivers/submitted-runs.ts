// Submitted experiments on a real lab.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lenjPath } from "@lenj/base/installation";
import { readLab } from "@lenj/lab/drivers";
import { formatPage } from "../report/page.js";
import type { RunArchive, SubmissionAccess } from "../submitted/ports.js";
import { SubmittedRuns } from "../submitted/runs.js";
import type { ExampleFiles } from "../submitted/submission.js";
import { ClusterNetwork } from "./cluster-network.js";
import { readPageAssets } from "./report-files.js";
import { createRunQueueReader } from "./run-queue.js";
import { runWithin } from "./run-within.js";
import { judgeRun, keepRun, readRun } from "./saved-run.js";

/** The runs are saved in the state directory, as those of `lenj experiment run` are. */
export function createLabRuns(access: Pick<SubmissionAccess, "client" | "transport" | "lab" | "clock">, state: string): SubmittedRuns {
  const archive: RunArchive = {
    keep: ({ file: { name, text }, directory, ...run }) => {
      // A purge interrupts the run, which must not create the state directory again.
      readLab(state);
      const root = lenjPath("examples");
      return keepRun(state, { ...run, file: { name: join(root, name), text }, directory: join(root, directory), isInProcess: false });
    },
    report: (path) => formatPage(judgeRun(readRun(path)), readPageAssets),
  };
  return new SubmittedRuns({
    ...access,
    archive,
    runWithin,
    readRunQueue: createRunQueueReader(),
    examples: readExampleFiles(),
    openNetwork: () => new ClusterNetwork(access),
  });
}

/** The manifests, experiments and Chaos Mesh resources that are installed with Lenj. */
export function readExampleFiles(): ExampleFiles {
  const root = lenjPath("examples/");
  const paths = ["", "experiments/", "chaos-mesh/"].flatMap((directory) => readdirSync(root + directory).map((name) => directory + name));
  return Object.fromEntries(
    paths
      .filter((path) => path.endsWith(".yaml"))
      .sort()
      .map((path) => [path, readFileSync(root + path, "utf8")]),
  );
}
