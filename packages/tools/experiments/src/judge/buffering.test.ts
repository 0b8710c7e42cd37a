import { isBuffered } from "./buffering.js";

/** 400 operations of `threads` processes in turn. The line with an index arrives at `timeOf(index)`. */
function clientOf(timeOf: (index: number) => number, threads = 1) {
  const lines = Array.from({ length: 800 }, (_, index) =>
    JSON.stringify({ type: index % 2 === 0 ? "invoke" : "ok", process: (index >> 1) % threads, f: "add", value: 1 }),
  );
  return { lines, timesMs: lines.map((_, index) => timeOf(index)) };
}

const inBlocksOf = (count: number) => (index: number) => Math.floor(index / count) * 500;

it.each([
  ["has a buffer of 4 KiB", clientOf(inBlocksOf(85)), true],
  ["has a buffer of 1 KiB", clientOf(inBlocksOf(21)), true],
  ["flushes each line", clientOf((index) => index), false],
  ["makes two quick operations between pauses", clientOf(inBlocksOf(4)), false],
  ["has 50 threads in step", clientOf(inBlocksOf(100), 50), false],
  ["is not read for a while", clientOf((index) => (index > 100 && index < 700 ? 700 : index)), false],
])("tells whether a client that %s is buffered", (_, client, expected) => {
  expect(isBuffered(client)).toBe(expected);
});
