// Submitted experiments on a real lab.

import { readdirSync, readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import type { SubmissionAccess } from "../submitted/ports.js";
import { SubmittedRuns } from "../submitted/runs.js";
import type { ExampleFiles } from "../submitted/submission.js";
import { ClusterNetwork } from "./cluster-network.js";

export function createLabRuns(access: Pick<SubmissionAccess, "client" | "transport" | "lab" | "clock">): SubmittedRuns {
  return new SubmittedRuns({ ...access, examples: readExampleFiles(), openNetwork: () => new ClusterNetwork(access) });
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
