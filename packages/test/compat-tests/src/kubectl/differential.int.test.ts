// @jest-isolate: it replaces the methods of SeededRandom.
// The real and the built-in kubectl each get a cluster from the same seed, and run the same scripts. After every line, the output, the exit
// code and every write to the store must be identical. Nothing is normalized: the clusters start so long ago that all ages are whole years.
//
// Besides kubectl, a script can use:
//   advance DURATION    lets virtual time pass
//   on-watch DURATION   lets it pass when kubectl next opens a watch
//   first N kubectl ... interrupts kubectl after N lines
//   EDIT=s/OLD/NEW/     what the editor of `kubectl edit` does
// A line that must fail ends in "# fails".
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRandom } from "@lenj/base";
import { describeNeeding } from "@lenj/base/testing";
import { loadKubeconfig } from "@lenj/client";
import { type Cluster, startCluster } from "@lenj/cluster";
import type { Connection } from "@lenj/kubectl/cli/kubeconfig";
import { NodeTransport } from "@lenj/kubectl/drivers/node-transport";
import { createKubectl } from "@lenj/kubectl/kubectl";
import type { Command, Process } from "@lenj/shell/process";
import { openTerminal, type Result, readScript, realKubectl, referenceKubectl } from "./harness.js";

const startTime = new Date(Math.floor(Date.now() / 86_400_000 - 10.5 * 365) * 86_400_000);

interface Side {
  run(line: string): Promise<Result & { writes: unknown; contentHash: string }>;
  close(): Promise<void>;
}

// Reads draw random numbers too (audit IDs, watch timeouts), and the two clients read differently. To get the same UIDs and generated
// names, all generators share one sequence, which restarts before each write of kubectl and whenever time passes.
let sequence = new SeededRandom(0);
for (const method of ["next", "below", "bytes"] as const) {
  const draw: (this: SeededRandom, size: number) => unknown = SeededRandom.prototype[method];
  Object.assign(SeededRandom.prototype, { [method]: (size: number) => draw.call(sequence, size) });
}

function reseed(seed: number): void {
  sequence = new SeededRandom(seed);
}

function advance(cluster: Cluster, duration: string): Promise<void> {
  reseed(cluster.history.length);
  return cluster.advance(duration);
}

async function first(io: Process): Promise<number> {
  const [count, name = "", ...args] = io.args;
  const interrupt = new AbortController();
  let text = "";
  const stdout = (chunk: string): void => {
    text += chunk;
    if (text.split("\n").length > Number(count)) interrupt.abort();
  };
  await expect(io.commands[name]?.({ ...io, args, stdout, signal: interrupt.signal })).rejects.toHaveProperty("name", "AbortError");
  io.stdout(text.split("\n", Number(count)).join("\n"));
  return 0;
}

async function edit(text: string, { env }: Process): Promise<string> {
  const [, old = "", replacement = ""] = env["EDIT"]?.split("/") ?? [];
  return text.replace(new RegExp(old, "gm"), replacement);
}

function timeCommands(cluster: Cluster): Record<string, Command> {
  return {
    advance: ({ args }) => advance(cluster, args.join()).then(() => 0),
    "on-watch": ({ args }) => {
      cluster.intercept({ user: "admin", verb: "watch" }, () => advance(cluster, args.join()), { times: 1 });
      return 0;
    },
  };
}

async function startSide(isReal: boolean): Promise<Side> {
  reseed(0);
  const cluster = await startCluster({
    nodes: 2,
    startTime,
    authorization: "RBAC",
    standardStorageClass: "at-start",
    exec: (pod, command, container) => ({
      stdout: `${pod.metadata?.name} ${container}\n`,
      stderr: `${command.join("|")}\n`,
      exitCode: command[0] === "false" ? 3 : 0,
    }),
  });
  for (const verb of ["create", "update", "patch", "delete"])
    cluster.intercept({ user: "admin", verb }, () => reseed(cluster.history.length));
  const directory = mkdtempSync(join(tmpdir(), "lenj-kubectl-"));
  const kubeconfig = join(directory, "kubeconfig");
  const text = await cluster.kubeconfig();
  writeFileSync(kubeconfig, text);
  const { clusters, users, "current-context": context } = JSON.parse(text);
  const connection: Connection = { context, cluster: [clusters[0].name, clusters[0].cluster], user: [users[0].name, users[0].user] };
  const transport = new NodeTransport(await loadKubeconfig(kubeconfig));
  const terminal = openTerminal({
    ...timeCommands(cluster),
    first,
    kubectl: isReal ? realKubectl(kubeconfig) : createKubectl({ transport, edit, connection }),
  });
  return {
    async run(line) {
      const seen = cluster.history.length;
      const result = await terminal(line);
      await advance(cluster, "0s");
      return { ...result, writes: cluster.history.slice(seen), contentHash: cluster.historyHash() };
    },
    async close() {
      await transport.close();
      await cluster.close();
      rmSync(directory, { recursive: true });
    },
  };
}

for (const script of [
  "read.sh",
  "manifests.sh",
  "generate.sh",
  "change.sh",
  "operate.sh",
  "config.sh",
  "create.sh",
  "diff.sh",
  "kustomize.sh",
  "habits.sh",
])
  describeNeeding([referenceKubectl], script, () => {
    let real: Side;
    let builtIn: Side;
    beforeAll(async () => {
      real = await startSide(true);
      builtIn = await startSide(false);
    });
    afterAll(() => Promise.all([real.close(), builtIn.close()]));

    for (const line of readScript(script))
      it(line, async () => {
        const expected = await real.run(line);
        expect(await builtIn.run(line)).toEqual(expected);
        expect(expected.code !== 0).toBe(line.endsWith("# fails"));
      });
  });
