import { deriveStoreOptions } from "./store-options.js";
import { runStoreSimulation } from "./store-simulation.js";

/** `npm run sim -- --seed N --seeds COUNT` runs more. */
const blocks = 30;
const seedsInBlock = 10;

describe("whole stores", () => {
  it.each(Array.from({ length: blocks }, (_, block) => block * seedsInBlock + 21))(
    "keep every guarantee, ten seeds from %i",
    async (first) => {
      for (let seed = first; seed < first + seedsInBlock; seed += 1) {
        const { violation, linearizability } = await runStoreSimulation(deriveStoreOptions(seed));
        expect({ seed, violation, linearizability }).toEqual({ seed, violation: undefined, linearizability: "linearizable" });
      }
    },
    120_000,
  );
});

it("stores with a lab's idle settings keep every guarantee under a light load", async () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const idle = { replica: { heartbeatMs: 200, electionTicks: 5, idleHeartbeatTicks: 2 }, batchIntervalMs: 5_000, thinkMs: 1_000 };
    const { violation, linearizability } = await runStoreSimulation({ ...deriveStoreOptions(seed), ...idle });
    expect({ seed, violation, linearizability }).toEqual({ seed, violation: undefined, linearizability: "linearizable" });
  }
}, 120_000);
