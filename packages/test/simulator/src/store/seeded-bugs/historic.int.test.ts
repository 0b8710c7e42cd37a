import { findBug } from "../../kernel/simulation.js";
import { storeSimulation } from "../../simulations.js";

/** What each takes is in the README; a change of the workload may move it, up to here. */
const seedsMax = 60;

describe("seeded bugs", () => {
  it.each(storeSimulation.bugs.map((bug) => [bug.name, bug.symptom, bug] as const))(
    "finds %s: %s",
    async (_name, _symptom, bug) => {
      expect(await findBug(storeSimulation, bug, 1, seedsMax)).toBeDefined();
    },
    120_000,
  );
});
