// Bugs of a state's way from one member to another.

import { noHooks } from "@lenj/virtual-world/store";
import type { StoreOptions } from "../store-options.js";
import type { StoreBug } from "./historic.js";

/** States travel often here, and on links that break. */
export const transferOptions: Partial<StoreOptions> = {
  members: 3,
  writers: 5,
  thinkMs: 20,
  snapshotCount: 5,
  catchUpEntries: 0,
  lossPerMille: 100,
  faultEveryMs: 1_000,
  faults: ["partition", "partition:one-way", "kill", "loss", "partition:long"],
};

export const transferBugs: readonly StoreBug[] = [
  {
    name: "resume",
    symptom: "a member misses a row of the state it was sent",
    how: "a resumed transfer skips a row, and its checksum covers only the rows sent",
    options: transferOptions,
    hooks: () => ({
      ...noHooks,
      onOpened: (_, backend) => {
        const allRows = backend.allRows.bind(backend);
        backend.allRows = async function* (options = {}) {
          let skips = (options.after?.length ?? 0) > 0 ? 1 : 0;
          for await (const rows of allRows(options)) {
            yield rows.slice(skips);
            skips = 0;
          }
        };
      },
    }),
  },
];
