// Plays one scenario on a real node. After each operation it waits until the kubelet has nothing left to do, or for the state
// that an `until` operation names.
import { setTimeout as sleep } from "node:timers/promises";
import { canonicalJSON } from "@lenj/base";
import type { ClientConfig } from "@lenj/client";
import type { Connection } from "../connection.js";
import { Normalizer } from "../normalize.js";
import { type Entry, type Observation, outcomeEntry, stepOf } from "../observe.js";
import { get, type Operation, post, type Request, remove, type Scenario } from "../scenario.js";
import { until } from "../until.js";
import type { Witness } from "../witness.js";
import { exec } from "./exec.js";
import { isMoving, stateEntries, summaryOf, withoutRuntimeDetails } from "./pod-view.js";

export interface Node {
  readonly config: ClientConfig;
  readonly connection: Connection;
  /** Resolves when the kubelet has reacted to a write. On a busy host, this takes as much longer as every other reaction. */
  canaryRound(): Promise<void>;
}

const quietMsMin = 3_500;
const quietRoundsMin = 3;
/** A pod that keeps changing, or never reaches a state, is compared as it is after this many rounds. */
const roundsMax = 100;

export async function playOnNode({ setup, operations }: Scenario, node: Node, namespace: string, witness: Witness): Promise<Observation> {
  const { connection } = node;
  const resolve = (request: Request): Request => JSON.parse(JSON.stringify(request).replaceAll("$ns", namespace)) as Request;
  const execute = async (operation: Operation): Promise<Entry[]> => {
    if ("waitMs" in operation) await sleep(operation.waitMs);
    if (!("method" in operation)) return [];
    const request = resolve(operation);
    if (request.path.includes("/exec?")) return [["response", await exec(node.config, request.path)]];
    const response = await connection.send(request);
    const { text } = response.body;
    return [typeof text === "string" ? ["response", { code: response.code, lines: text.split("\n") }] : outcomeEntry(response)];
  };

  await connection.expect(post("/api/v1/namespaces", { metadata: { name: namespace } }));
  for (const path of ["serviceaccounts/default", "configmaps/kube-root-ca.crt"])
    await until(path, async () => (await connection.send(get(`/api/v1/namespaces/${namespace}/${path}`))).code === 200, 500);
  for (const request of setup) await connection.expect(resolve(request));
  const steps: Entry[][] = [];
  for (const [index, operation] of operations.entries()) {
    const entries = await execute(operation);
    const isRead = "method" in operation && operation.path.includes("/log?");
    if (!isRead && !("until" in (operations[index + 1] ?? {}))) {
      await settle(node, witness, "until" in operation ? new RegExp(operation.until) : undefined);
      entries.push(...stateEntries(witness));
    }
    steps.push(entries);
  }
  await connection.expect(remove(`/api/v1/namespaces/${namespace}/pods`, { gracePeriodSeconds: 1 }));
  const normalizer = new Normalizer(namespace, witness);
  return steps.map((entries) => stepOf(withoutRuntimeDetails(entries), normalizer));
}

async function settle(node: Node, witness: Witness, pattern: RegExp | undefined): Promise<void> {
  let quiet = { state: "", sinceMs: 0, rounds: 0 };
  for (let round = 0; round < roundsMax; round++) {
    const state = canonicalJSON(stateEntries(witness));
    const isDue = pattern === undefined ? !isMoving(witness) : pattern.test(summaryOf(witness));
    if (!isDue || state !== quiet.state) quiet = { state, sinceMs: performance.now(), rounds: 0 };
    if (quiet.rounds++ >= quietRoundsMin && performance.now() - quiet.sinceMs >= quietMsMin) return;
    await node.canaryRound();
  }
}
