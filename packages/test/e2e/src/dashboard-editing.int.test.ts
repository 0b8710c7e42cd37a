// The dashboard's editor and its actions on workloads, on the playground's page. The tests continue each other's session.
import { type ChildProcess, spawn } from "node:child_process";
import { describeNeeding, freePort } from "@lenj/base/testing";
import { Browser } from "./browser.js";
import { eventually, lenjProgram, stop } from "./lab.js";

const timeoutMs = 300_000;

describeNeeding(["chromium"], "the dashboard in the playground", () => {
  let server: ChildProcess;
  let browser: Browser;
  const scenario = (name: string, body: () => Promise<void>): void => it(name, body, timeoutMs);
  const type = (text: string): Promise<void> => browser.page.keyboard.type(text);
  const visit = (hash: string): Promise<unknown> => browser.evaluate(`location.hash = "#/${hash}"`);
  const shell = async (line: string): Promise<void> => {
    await browser.choose(".dock [role=tab]", "Terminal");
    await browser.page.waitForSelector(".console:not([inert]) .xterm textarea");
    await browser.evaluate(`{ const clipboardData = new DataTransfer(); clipboardData.setData("text/plain", ${JSON.stringify(`${line}\n`)});
      document.querySelector(".dock .xterm textarea").dispatchEvent(new ClipboardEvent("paste", { clipboardData })); }`);
  };
  /** The shortcuts t and p would change these. */
  const expectNoShortcut = async (): Promise<void> => {
    expect(await browser.evaluate("document.documentElement.dataset.theme")).toBe("light");
    expect(await browser.page.$('[aria-label="Pause (p)"]')).not.toBeNull();
  };

  beforeAll(async () => {
    const port = String(await freePort());
    server = spawn(process.execPath, [lenjProgram, "playground", "--port", port], { stdio: ["ignore", "pipe", "inherit"] });
    let said = "";
    server.stdout?.on("data", (text) => (said += text));
    await eventually("lenj playground", () => said.includes(port), timeoutMs);
    browser = await Browser.open(`http://127.0.0.1:${port}/`, { size: [1366, 650], colorScheme: "light" });
    await browser.see("#counts", "3/3 nodes");
    await shell("kubectl apply -f examples/deployment.yaml");
    await browser.see("#counts", "3/3 pods");
  }, timeoutMs);
  afterAll(() => Promise.all([browser?.close(), stop(server, "SIGTERM")]));
  afterEach(() => expect(browser.errors.splice(0)).toEqual([]));

  scenario("takes no text as a shortcut on a Terminal tab that is not connected", async () => {
    await visit("workloads?ns=default");
    await browser.page.locator('.view a[title^="Pod web-"]').click();
    await browser.choose(".object-detail [role=tab]", "Terminal");
    await browser.see(".object-detail", "Not connected");
    await type("top/a");
    await expectNoShortcut();
    expect(await browser.evaluate("location.hash")).not.toContain("q=");
    await browser.press("Escape");
    await browser.page.waitForSelector(".object-detail", { hidden: true });
  });
});
