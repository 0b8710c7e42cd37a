// A real browser without a window, driven by its own protocol over a pipe: for pages that are more than their markup.
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import type { Readable, Writable } from "node:stream";

export const browserProgram = ["/usr/bin/chromium", "/usr/bin/google-chrome", "/usr/bin/chromium-browser"].find((path) => existsSync(path));

interface Answer {
  readonly id?: number;
  readonly method?: string;
  readonly params?: { readonly exceptionDetails?: unknown; readonly entry?: { readonly level: string; readonly text: string } };
  readonly result?: Record<string, unknown>;
  readonly error?: { readonly message: string };
}

export class Browser {
  readonly #waiting = new Map<number, { resolve: (result: Record<string, unknown>) => void; reject: (error: Error) => void }>();
  readonly #profile: string;
  readonly #process: ChildProcess;
  #calls = 0;
  #session: string | undefined;
  /** What went wrong in the page itself. */
  readonly errors: string[] = [];

  private constructor(program: string, size: readonly [number, number]) {
    this.#profile = mkdtempSync(`${tmpdir()}/lenj-browser-`);
    this.#process = spawn(
      program,
      [
        ...["--headless=new", "--remote-debugging-pipe", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run"],
        ...["--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-proxy-server"],
        ...[`--user-data-dir=${this.#profile}`, `--window-size=${size.join(",")}`, "about:blank"],
      ],
      // What it puts beside its profile goes with the profile.
      { stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"], detached: true, env: { ...process.env, TMPDIR: this.#profile } },
    );
    let rest = "";
    (this.#process.stdio[4] as Readable).setEncoding("utf8").on("data", (text: string) => {
      const messages = (rest + text).split("\0");
      rest = messages.pop() ?? "";
      for (const message of messages) this.#onAnswer(JSON.parse(message) as Answer);
    });
  }

  static async open(url: string, size: readonly [number, number] = [1920, 1080]): Promise<Browser> {
    if (browserProgram === undefined) throw new Error("No browser is installed");
    const browser = new Browser(browserProgram, size);
    const { targetId } = await browser.call("Target.createTarget", { url: "about:blank" });
    const { sessionId } = await browser.call("Target.attachToTarget", { targetId, flatten: true });
    browser.#session = sessionId as string;
    await browser.call("Emulation.setDeviceMetricsOverride", { width: size[0], height: size[1], deviceScaleFactor: 1, mobile: false });
    await browser.call("Runtime.enable");
    await browser.call("Log.enable");
    await browser.call("Page.navigate", { url });
    return browser;
  }

  call(method: string, params: object = {}): Promise<Record<string, unknown>> {
    const id = ++this.#calls;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      const session = this.#session === undefined ? {} : { sessionId: this.#session };
      (this.#process.stdio[3] as Writable).write(`${JSON.stringify({ id, method, params, ...session })}\0`);
    });
  }

  /** The value of an expression in the page; a promise's when it has one. */
  async evaluate<T>(expression: string): Promise<T> {
    const { result, exceptionDetails } = await this.call("Runtime.evaluate", { expression, awaitPromise: true, returnByValue: true });
    if (exceptionDetails !== undefined) throw new Error(`${expression}: ${JSON.stringify(exceptionDetails)}`);
    return (result as { value: T }).value;
  }

  /** What is written in all elements that the selector finds. */
  text(selector: string): Promise<string> {
    return this.evaluate(`${all(selector)}.map((one) => one.textContent).join(" ")`);
  }

  /** Clicks the first element that says `label`; false when there is none. */
  click(selector: string, label: string): Promise<boolean> {
    const find = `${all(selector)}.find((one) => one.textContent.includes(${JSON.stringify(label)}))`;
    return this.evaluate(`((found) => { found?.click(); return found !== undefined; })(${find})`);
  }

  async press(key: string): Promise<void> {
    const text = key.length === 1 || key === "Enter" ? { text: key === "Enter" ? "\r" : key } : {};
    await this.call("Input.dispatchKeyEvent", { type: "keyDown", key, ...text });
    await this.call("Input.dispatchKeyEvent", { type: "keyUp", key });
  }

  async close(): Promise<void> {
    const ended = new Promise((resolve) => this.#process.once("exit", resolve));
    // It is a family of processes, and all of them write to the profile.
    if (this.#process.pid !== undefined) process.kill(-this.#process.pid, "SIGKILL");
    await ended;
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 10 });
  }

  #onAnswer({ id, method, params, result, error }: Answer): void {
    if (method === "Runtime.exceptionThrown") this.errors.push(JSON.stringify(params?.exceptionDetails));
    if (method === "Log.entryAdded" && params?.entry?.level === "error") this.errors.push(params.entry.text);
    const waiting = this.#waiting.get(id ?? 0);
    this.#waiting.delete(id ?? 0);
    if (error === undefined) waiting?.resolve(result ?? {});
    else waiting?.reject(new Error(error.message));
  }
}

const all = (selector: string): string => `[...document.querySelectorAll(${JSON.stringify(selector)})]`;
