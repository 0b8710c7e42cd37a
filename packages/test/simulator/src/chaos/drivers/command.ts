// `npm run chaos:store`
import { parseArgs } from "node:util";
import { runChaos } from "./run-chaos.js";

const usage = `usage: chaos:store [--replicas 3] [--seconds 60] [--seed N] [--disks]
--disks also fills and freezes disks, and needs root.
The exit status is 1 if a guarantee was violated.
`;

/** Resolves with the exit status. */
export async function runCommand(): Promise<number> {
  const { values } = parseArgs({
    options: {
      replicas: { type: "string", default: "3" },
      seconds: { type: "string", default: "60" },
      disks: { type: "boolean", default: false },
      seed: { type: "string", default: String(Date.now() % 1_000_000_000) },
    },
  });
  const options = { replicas: Number(values.replicas), seconds: Number(values.seconds), seed: Number(values.seed) };
  if (!Object.values(options).every(Number.isSafeInteger)) {
    process.stderr.write(usage);
    return 2;
  }
  const log = (line: string): void => void process.stdout.write(`${line}\n`);
  log(`replicas ${options.replicas}, seconds ${options.seconds}, seed ${options.seed}${values.disks ? ", disks" : ""}`);
  const { broken, ...figures } = await runChaos({ ...options, disks: values.disks, log });
  log(JSON.stringify(figures));
  for (const what of broken) log(`BROKEN: ${what}`);
  return broken.length === 0 ? 0 : 1;
}
