// The npm packages that are published, and what each holds.
import { readdirSync } from "node:fs";
import { root } from "../checkout.js";
import { processes } from "./programs.js";

export interface Recipe {
  readonly name: string;
  readonly description: string;
  readonly keywords: readonly string[];
  /** Commands, and the bundle of dist/programs behind each. */
  readonly bin?: Readonly<Record<string, string>>;
  /** Entries of the workspace with the same name. */
  readonly exports?: readonly string[];
  /** The entries also work with `require`, which test frameworks use by default. */
  readonly hasRequire?: boolean;
  /** Copied from the checkout to the same path. */
  readonly files?: readonly string[];
}

export const recipes: readonly Recipe[] = [
  {
    name: "lenj",
    description: "Kubernetes clusters on one host: separate processes, real containers and fault injection",
    keywords: ["cluster", "fault-injection", "chaos-engineering", "envtest"],
    bin: { lenj: "cli", ...Object.fromEntries(processes.map((name) => [`lenj-${name}`, name])) },
    files: [
      ...["dist/programs", "dist/envtest", "dist/dashboard", "dist/report", "proto", "examples", "docs", "README.md", "CHANGELOG.md"],
      ...["ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", "packages/store/store/README.md"],
      "packages/apps/cli/src/docker/node-commands",
      "packages/lab/images/assets",
      "packages/lab/lab/src/backends/namespaces/nodes/drivers/node-init.sh",
      // Never deploy/state, which holds keys.
      ...readdirSync(`${root}deploy`)
        .filter((name) => /^(Dockerfile|docker-compose(\.ha)?\.yml|README\.md|healthy\.mjs|(node|run|rewind)\.sh)$/.test(name))
        .map((name) => `deploy/${name}`),
    ],
  },
  {
    name: "@lenj/cluster",
    description: "A whole Kubernetes cluster inside a test, with a virtual clock",
    keywords: ["testing", "operator", "controller", "simulation"],
    exports: ["."],
    hasRequire: true,
  },
  {
    name: "@lenj/client",
    description: "Client for the Kubernetes API over REST and gRPC, with informers",
    keywords: ["client", "informer", "grpc"],
    exports: [".", "./testing"],
  },
  {
    name: "@lenj/sdk",
    description: "Typed Kubernetes calls with manifests, and labs with fault injection as a jest or vitest fixture",
    keywords: ["client", "testing", "fault-injection"],
    exports: ["."],
    hasRequire: true,
  },
  {
    name: "@lenj/store",
    description: "A replicated key-value store with etcd's API",
    keywords: ["etcd", "raft", "key-value"],
    bin: { "lenj-store": "store" },
  },
];

/** What users can import. Every other export of a workspace is private. */
export const publicEntries: readonly string[] = recipes.flatMap(({ name, exports = [] }) => exports.map((entry) => name + entry.slice(1)));
