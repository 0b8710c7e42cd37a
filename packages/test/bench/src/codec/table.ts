// `npm run bench -- codec`: CPU time of the store's codecs, of the same codecs on protobufjs' Writer, and of ts-proto's generated code.
import { intFlag } from "@lenj/component-base";
import { readFlags } from "../read-flags.js";
import { median } from "../store/load.js";
import { type CodecCase, codecCases } from "./cases.js";

const flags = { rounds: intFlag("Number of measurements of each row", 7) } as const;
const variants = ["lenj", "protobufjs", "ts-proto"] as const satisfies (keyof CodecCase)[];
const roundMicros = 50_000;

export async function benchCodec(argv: readonly string[]): Promise<void> {
  const { rounds } = readFlags("codec", flags, argv);
  printRow("CPU ns per message (ratio to lenj)", variants);
  for (const [name, codecs] of Object.entries(codecCases)) {
    // The variants alternate, and round 0 is the warm-up.
    const all = Array.from({ length: rounds + 1 }, () => variants.map((variant) => codecs[variant] && nanosecondsOf(codecs[variant])));
    const times = variants.map((_, column) => median(all.slice(1).map((round) => round[column] ?? Number.NaN)));
    const [own = 0] = times;
    printRow(
      name,
      times.map((time) => (Number.isNaN(time) ? "-" : `${time.toFixed(0)} (${(time / own).toFixed(2)})`)),
    );
  }
}

/** Holds the last result, so that the compiler cannot drop the call. */
const sink: unknown[] = [];

function nanosecondsOf(run: () => unknown): number {
  const start = process.cpuUsage();
  for (let calls = 0, batch = 16; ; batch = Math.ceil(calls / 4)) {
    for (let n = 0; n < batch; n++) sink[0] = run();
    calls += batch;
    const { user, system } = process.cpuUsage(start);
    if (user + system >= roundMicros) return ((user + system) * 1_000) / calls;
  }
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(44) + cells.map((cell) => cell.padStart(18)).join(""));
}
