// `npm run bench:playground`: the time from navigation until the nodes are Ready, each time in a new browser.
import { setTimeout } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { Browser, browserProgram, firefoxProgram } from "./browser.js";
import { repository } from "./lab.js";

const rounds = 5;
/** A browser is busy with its own start for a while. */
const settleMs = 3_000;
const readyMs = `new Promise((resolve) =>
  new PerformanceObserver((list) => list.getEntriesByName("nodes-ready").forEach(({ startTime }) => resolve(startTime))).observe({ type: "mark", buffered: true }))`;

async function measure(engine: "chromium" | "firefox"): Promise<string> {
  const timesMs: number[] = [];
  while (timesMs.length < rounds) {
    const browser = await Browser.open("about:blank", { engine, size: [1440, 900] });
    try {
      await setTimeout(settleMs);
      await browser.page.goto(pathToFileURL(`${repository}dist/playground/index.html`).href);
      timesMs.push(Math.round(await browser.evaluate<number>(readyMs)));
    } finally {
      await browser.close();
    }
  }
  return `nodes Ready after ${timesMs.toSorted((a, b) => a - b)[rounds >> 1]} ms (median of ${timesMs.join(", ")}; aim: 2000)`;
}

for (const [engine, program] of [
  ["chromium", browserProgram],
  ["firefox", firefoxProgram],
] as const)
  process.stdout.write(`${engine}: ${program === undefined ? "not installed" : await measure(engine)}\n`);
