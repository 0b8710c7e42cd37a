// `npm run bench:playground`: the time from navigation until the nodes are Ready, each time in a new browser, and the time of a reload
// after three hours of lessons.
import { setTimeout } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { Browser, browserProgram, firefoxProgram } from "./browser.js";
import { recordCourse } from "./course-recording.js";
import { repository } from "./lab.js";

const rounds = 5;
/** A browser is busy with its own start for a while. */
const settleMs = 3_000;
const sessionMs = 3 * 3_600_000;
const url = pathToFileURL(`${repository}dist/playground/index.html`).href;

type Engine = "chromium" | "firefox";

/** Waits for a performance mark of the page, and returns its time since navigation. */
async function timeOf(browser: Browser, mark: string): Promise<number> {
  for (; ; await setTimeout(500)) {
    const timeMs = await browser.evaluate<number | undefined>(`performance.getEntriesByName("${mark}")[0]?.startTime`);
    if (timeMs !== undefined) return Math.round(timeMs);
    if (browser.errors.length > 0) throw new Error(`The playground failed: ${browser.errors.join("; ")}`);
  }
}

const summarize = (timesMs: readonly number[], aimMs: number): string =>
  `${timesMs.toSorted((a, b) => a - b)[rounds >> 1]} ms (median of ${timesMs.join(", ")}; aim: ${aimMs})`;

async function measureStart(engine: Engine): Promise<string> {
  const timesMs: number[] = [];
  while (timesMs.length < rounds) {
    const browser = await Browser.open("about:blank", { engine, size: [1440, 900] });
    try {
      await setTimeout(settleMs);
      await browser.page.goto(url);
      timesMs.push(await timeOf(browser, "nodes-ready"));
    } finally {
      await browser.close();
    }
  }
  return `nodes Ready after ${summarize(timesMs, 2_000)}`;
}

/** The session is stored without a checkpoint, so opening it replays everything. That takes minutes. */
async function* measureReload(engine: Engine): AsyncIterable<string> {
  const recording = recordCourse(sessionMs);
  const saved = JSON.stringify({ recording, target: recording.end, drafts: {}, allowsCode: true, isShared: false, isPaused: false });
  const browser = await Browser.open("about:blank", { engine, size: [1440, 900] });
  try {
    // Firefox also runs this in blank pages, which have no storage.
    const store = `if (location.protocol === "file:") localStorage["lenj-playground/session-course"] ??= ${JSON.stringify(saved)}`;
    await browser.page.evaluateOnNewDocument(store);
    await browser.page.goto(url);
    yield `three hours with ${recording.actions.length} actions replayed in ${await timeOf(browser, "session-loaded")} ms`;
    const timesMs: number[] = [];
    while (timesMs.length < rounds) {
      // Enough time passes for the next reload to need a new checkpoint.
      for (let minute = 0; minute < 3; minute++) {
        await browser.choose("button", "Fast-forward");
        do await setTimeout(200);
        while ((await browser.text(".banner")).includes("Fast-forwarding"));
      }
      await setTimeout(settleMs);
      await browser.page.reload();
      timesMs.push(await timeOf(browser, "session-loaded"));
      await browser.see(".banner", "continues from a checkpoint");
    }
    yield `reloaded in ${summarize(timesMs, 3_000)}`;
  } finally {
    await browser.close();
  }
}

for (const [engine, program] of [
  ["chromium", browserProgram],
  ["firefox", firefoxProgram],
] as const) {
  process.stdout.write(`${engine}: ${program === undefined ? "not installed" : await measureStart(engine)}\n`);
  if (program !== undefined) for await (const line of measureReload(engine)) process.stdout.write(`${engine}: ${line}\n`);
}
