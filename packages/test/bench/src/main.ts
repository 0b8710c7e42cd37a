#!/usr/bin/env node
// Benchmarks as ratios against upstream in the same run. Prints tables; judges nothing.
//   jobs    whole jobs of users, on a default lab and on a lab of upstream's components
//   store   three members of our store and of etcd
//   slow    the same with slow disks and a slow network
//   api     our api-server and kube-apiserver
//   large   how long small requests wait beside a large one
//   lab     a whole lab: how long people wait for it, what it costs
//   node    our node and containerd's: pods up and down
//   images  a large image and its rebuild on a lab's nodes, and on as many instances of containerd
//   network our proxy and kube-proxy, our DNS server and CoreDNS
//   cluster our scheduler and controller-manager, and upstream's
//   scale   keys, watchers, objects, nodes and Services at ten and a hundred times a usual size
//   experiments  what Lenj adds to an experiment, and between attempts
// Without a name: all of them, and what came out beside what is aimed at.

import { existsSync } from "node:fs";
import { boolFlag, intFlag, stringFlag } from "@lenj/component-base";
import { describeAims } from "./aims.js";
import { benchAPI } from "./api/table.js";
import { benchCluster } from "./cluster/table.js";
import { benchExperiments } from "./experiments/table.js";
import { benchImages } from "./images/table.js";
import { benchJobs } from "./jobs/table.js";
import { benchLab } from "./lab/table.js";
import { benchLarge } from "./large/table.js";
import { benchNetwork } from "./network/table.js";
import { benchNode } from "./node/table.js";
import { etcdFlag, namesFlag, readFlags } from "./read-flags.js";
import { benchScale } from "./scale.js";
import { benchSlow } from "./store/slow.js";
import { benchStore } from "./store/table.js";

// The pods of a benchmark reach nothing outside their lab.
process.env["LENJ_EGRESS"] = "off";

const parts: Readonly<Record<string, (argv: readonly string[]) => Promise<void>>> = {
  jobs: benchJobs,
  store: benchStore,
  slow: benchSlow,
  lab: benchLab,
  api: benchAPI,
  large: benchLarge,
  node: benchNode,
  images: benchImages,
  network: benchNetwork,
  cluster: benchCluster,
  scale: benchScale,
  experiments: benchExperiments,
};

/** The parts of `--quick`, with their flags. */
const quickParts: Readonly<Record<string, readonly string[]>> = {
  jobs: ["--only=workloads", "--rounds=1"],
  store: ["--quick"],
  lab: ["--only=install,lab"],
  api: ["--quick"],
  large: ["--quick"],
  images: ["--quick"],
};

const names = Object.keys(parts);
const flags = {
  parts: namesFlag("Parts to run", names),
  quick: boolFlag("Measure only the headline rows, in about ten minutes"),
  etcd: etcdFlag,
  rounds: intFlag("Number of measurements of each row; 0 uses each benchmark's default", 0),
  upstream: stringFlag(
    "Directory with kube-apiserver, kube-scheduler, kube-controller-manager, kubelet, kube-proxy and coredns; without it only Lenj is measured",
  ),
} as const;

/** A part whose peers are not on this machine is left out, and said so. */
async function benchAll(argv: readonly string[]): Promise<void> {
  const values = readFlags("", flags, argv);
  const { etcd, upstream, rounds } = values;
  const options: Readonly<Record<string, readonly string[]>> = {
    jobs: upstream === "" ? [] : [`--upstream=${upstream}`],
    store: [`--etcd=${etcd}`],
    scale: [`--etcd=${etcd}`],
    slow: [`--etcd=${etcd}`],
    lab: [`--etcd=${etcd}`, ...(upstream === "" ? [] : [`--upstream=${upstream}`])],
    api: [`--etcd=${etcd}`, ...(upstream === "" ? [] : [`--kube-apiserver=${upstream}/kube-apiserver`])],
    large: [`--etcd=${etcd}`, ...(upstream === "" ? [] : [`--kube-apiserver=${upstream}/kube-apiserver`])],
    network: ["kube-proxy", "coredns"].filter((name) => existsSync(`${upstream}/${name}`)).map((name) => `--${name}=${upstream}/${name}`),
    cluster: upstream === "" ? [] : [`--upstream=${upstream}`],
  };
  for (const [name, run] of Object.entries(parts).filter(([one]) => values.parts.includes(one))) {
    const sizes = values.quick ? quickParts[name] : [];
    if (sizes === undefined) continue;
    console.log(`\n== ${name}\n`);
    const hasRounds = rounds > 0 && !["scale", "large"].includes(name);
    await run([...(options[name] ?? []), ...sizes, ...(hasRounds ? [`--rounds=${rounds}`] : [])]).catch((error: Error) =>
      giveUp(name, error),
    );
  }
  console.log(`\n== aims\n\n${describeAims().join("\n")}`);
}

function giveUp(part: string, error: Error): void {
  console.log(`The ${part} benchmark did not finish: ${error.message}`);
  process.exitCode = 1;
}

const [wanted, ...rest] = process.argv.slice(2);
if (wanted === undefined || wanted.startsWith("--")) await benchAll(process.argv.slice(2));
else if (parts[wanted] === undefined) {
  process.stderr.write(`unknown benchmark ${JSON.stringify(wanted)}: must be one of ${names.join(", ")}\n`);
  process.exit(2);
} else await parts[wanted](rest).catch((error: Error) => giveUp(wanted, error));
