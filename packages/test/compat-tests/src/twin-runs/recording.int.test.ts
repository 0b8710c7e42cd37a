// Lenj against observations recorded from upstream 1.36. The package's README says how to see a difference in full.
import { readFileSync } from "node:fs";
import { groupBy } from "@lenj/base";
import { Processes } from "../api-differential/servers.js";
import { Cluster } from "./cluster.js";
import { lenjCommands, startControlPlane } from "./control-plane.js";
import { play } from "./play.js";
import { digestOf, parseRecording } from "./recording.js";
import { formatOperation } from "./scenario.js";
import { scenarioNamed } from "./scenarios/generate.js";
import { inLanes } from "./twins.js";
import { namespaceNumbered } from "./witness.js";

const recorded = parseRecording(readFileSync(new URL("../../src/twin-runs/upstream-1.36.txt", import.meta.url), "utf8"));
const processes = new Processes();
let cluster: Cluster | undefined;
let plays = 0;

beforeAll(async () => {
  cluster = await Cluster.open(await startControlPlane(processes, lenjCommands("1.36"), "api"), "api");
}, 300_000);
afterAll(() => {
  cluster?.close();
  return processes.close();
});

it("still generates every recorded scenario", () => {
  expect(recorded.length).toBeGreaterThan(0);
  expect(recorded.filter(({ name, scenarioDigest }) => digestOf(scenarioNamed(name)) !== scenarioDigest)).toEqual([]);
});

it.each([...groupBy(recorded, ({ name }) => name.split("/")[0])])(
  "behaves as upstream: %s",
  async (_, family) => {
    const differences: string[] = [];
    await inLanes(family, 4, async ({ name, stepDigests }) => {
      const scenario = scenarioNamed(name);
      const steps = await play(scenario, cluster as Cluster, namespaceNumbered(++plays));
      const index = stepDigests.findIndex((digest, step) => digest !== digestOf(steps[step]));
      const operation = scenario.operations[index];
      if (index >= 0)
        differences.push(`${name}: ${operation === undefined ? "watch events or final objects" : formatOperation(operation)}`);
    });
    expect(differences).toEqual([]);
  },
  300_000,
);
