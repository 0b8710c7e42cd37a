// A headless Chromium or Firefox with one page.
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { type KeyInput, type LaunchOptions, launch, type Page } from "puppeteer-core";
import { eventually } from "./lab.js";

const installed = (...names: string[]): string | undefined => names.map((name) => `/usr/bin/${name}`).find((path) => existsSync(path));
export const browserProgram = installed("chromium", "google-chrome", "chromium-browser");
export const firefoxProgram = installed("firefox-esr", "firefox");

const waitMsMax = 120_000;

/** Puppeteer's defaults turn background networking off. In addition, neither browser can resolve the name of another host. */
const engines = {
  chromium: {
    browser: "chrome",
    pipe: true,
    args: [
      ...["--no-sandbox", "--disable-gpu", "--disable-component-update", "--no-proxy-server"],
      "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
    ],
  },
  firefox: { browser: "firefox", extraPrefsFirefox: { "network.proxy.type": 0, "network.dns.forceResolve": "127.0.0.1" } },
} satisfies Record<string, LaunchOptions>;

export interface BrowserOptions {
  readonly size?: readonly [width: number, height: number];
  readonly engine?: keyof typeof engines;
  /** The system's preference. Chromium only. */
  readonly colorScheme?: "light" | "dark";
}

export class Browser {
  /** The page's uncaught exceptions and console errors. */
  readonly errors: string[] = [];

  private constructor(
    readonly page: Page,
    readonly close: () => Promise<void>,
  ) {
    page.setDefaultTimeout(waitMsMax);
    page.on("pageerror", (error) => this.errors.push(String(error)));
    page.on("console", (message) => message.type() === "error" && this.errors.push(message.text()));
  }

  static async open(url: string, { size = [1920, 1080], engine = "chromium", colorScheme }: BrowserOptions = {}): Promise<Browser> {
    const executablePath = engine === "firefox" ? firefoxProgram : browserProgram;
    if (executablePath === undefined) throw new Error(`Cannot open ${url}: ${engine} is not installed`);
    const home = mkdtempSync(`${tmpdir()}/lenj-browser-`);
    const launched = launch({
      ...engines[engine],
      executablePath,
      timeout: waitMsMax,
      defaultViewport: { width: size[0], height: size[1] },
      env: { ...process.env, HOME: home, TMPDIR: home },
    });
    const close = (): Promise<void> =>
      launched.then((running) => running.close()).finally(() => rmSync(home, { recursive: true, force: true, maxRetries: 10 }));
    try {
      const browser = new Browser(await (await launched).newPage(), close);
      if (colorScheme !== undefined) await browser.prefer(colorScheme);
      await browser.page.goto(url);
      return browser;
    } catch (error) {
      await close();
      throw error;
    }
  }

  /** The same page a second time, with the same cookies and storage. A tab in the background would not render. */
  async openWindow(): Promise<Browser> {
    const page = await this.page.browser().newPage({ type: "window" });
    const other = new Browser(page, () => page.close());
    await page.goto(this.page.url());
    return other;
  }

  prefer(colorScheme: "light" | "dark"): Promise<void> {
    return this.page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: colorScheme }]);
  }

  /** The value of an expression in the page. A promise is awaited. */
  evaluate<T>(expression: string): Promise<T> {
    return this.page.evaluate(expression) as Promise<T>;
  }

  /** The text of all matching elements. */
  text(selector: string): Promise<string> {
    return this.evaluate(`${all(selector)}.map((one) => one.textContent).join(" ")`);
  }

  /** Waits until the text of the matching elements contains `expected`, and returns the match. */
  async see(selector: string, expected: string | RegExp): Promise<string> {
    let text = "";
    const find = async (): Promise<string[] | undefined> => {
      text = await this.text(selector);
      if (typeof expected === "string") return text.includes(expected) ? [expected] : undefined;
      return expected.exec(text) ?? undefined;
    };
    const [match = ""] = await eventually(selector, find, waitMsMax).catch((cause: unknown) => {
      throw new Error(`Expected ${expected} in ${selector}, but found ${JSON.stringify(text)}. ${this.errors.join("; ")}`, { cause });
    });
    return match;
  }

  /** Clicks the first enabled element whose text or ARIA label contains `label`. False if there is none. */
  click(selector: string, label: string): Promise<boolean> {
    const find = `${all(selector)}.find((one) => !one.disabled && [one.textContent, one.ariaLabel].join().includes(${JSON.stringify(label)}))`;
    return this.evaluate(`((found) => { found?.focus(); found?.click(); return found !== undefined; })(${find})`);
  }

  /** Like `click`, but waits for the element. */
  async choose(selector: string, label: string): Promise<void> {
    await eventually(`"${label}" in ${selector}`, () => this.click(selector, label), waitMsMax);
  }

  /** Replaces the value of a form control. */
  async fill(selector: string, value: string): Promise<void> {
    await this.page.waitForSelector(selector);
    // In one step: Puppeteer's own `fill` clears the control without an event, which a render in between undoes.
    await this.evaluate(`((control) => {
      control.focus();
      control.value = ${JSON.stringify(value)};
      for (const type of ["input", "change"]) control.dispatchEvent(new Event(type, { bubbles: true }));
    })(${all(selector)}[0])`);
  }

  /** Replaces the text of the editor in the matching element. */
  async fillEditor(selector: string, text: string): Promise<void> {
    await (await this.page.waitForSelector(`${selector} .cm-content`))?.focus();
    await this.page.keyboard.down("Control");
    await this.press("a");
    await this.page.keyboard.up("Control");
    await this.evaluate(`{ const clipboardData = new DataTransfer(); clipboardData.setData("text/plain", ${JSON.stringify(text)});
      document.activeElement.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true })); }`);
  }

  press(key: KeyInput): Promise<void> {
    return this.page.keyboard.press(key);
  }

  /** What axe-core's default rules (WCAG A and AA, and best practices) find on the page. */
  async accessibilityViolations(): Promise<string[]> {
    if (await this.evaluate("typeof axe === 'undefined'"))
      await this.evaluate(`${readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8")};0`);
    return this.evaluate(`axe.run({ resultTypes: ["violations"], preload: false }).then(({ violations }) =>
      violations.flatMap(({ id, nodes }) => nodes.map(({ target, failureSummary }) => id + " at " + target + ": " + failureSummary)))`);
  }
}

const all = (selector: string): string => `[...document.querySelectorAll(${JSON.stringify(selector)})]`;
