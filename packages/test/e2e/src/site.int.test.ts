// The manual as a site: what `npm run site` builds works in a browser, below a path, and asks no other host.
import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { describeNeeding, eventually } from "@lenj/base/testing";
import { Browser } from "./browser.js";
import { repository, stop } from "./lab.js";

describeNeeding(["downloads", "chromium"], "the site", () => {
  let server: ChildProcess;
  let site = "";
  let browser: Browser;
  const requests: string[] = [];
  const open = (path: string) => browser.page.goto(`${site}${path}`, { waitUntil: "networkidle0" });
  const text = (selector: string) => browser.page.$eval(selector, (element) => element.textContent);

  beforeAll(async () => {
    let output = "";
    server = spawn(process.execPath, ["scripts/site/build.mjs", "--base", "/lenj/", "--serve"], { cwd: repository });
    for (const stream of [server.stdout, server.stderr]) stream?.on("data", (chunk: Buffer) => (output += String(chunk)));
    await eventually("the site", () => server.exitCode !== null || /^Open \S+\n/m.test(output), 500_000);
    expect(output).toMatch(/^Open http:\/\/127\.0\.0\.1:\d+\/lenj\/$/m);
    site = /^Open (\S+)/m.exec(output)?.[1] ?? "";
    browser = await Browser.open("about:blank");
    browser.page.on("request", (request) => requests.push(request.url()));
  }, 600_000);

  afterEach(() => {
    expect(requests.filter((url) => !url.startsWith(site) && !/^(data|blob):/.test(url))).toEqual([]);
    expect(browser.errors).toEqual([]);
  });

  afterAll(async () => {
    await browser?.close();
    await stop(server);
  });

  it("finds a section by search, and opens it", async () => {
    await open("");
    await browser.page.click("#local-search button");
    await browser.page.locator("#localsearch-input").fill("uninstall");
    await browser.page.locator('a.result[href$="install.html#uninstall"]').click();
    await browser.page.waitForSelector("h2#uninstall");
    expect(await text("h1")).toContain("Install Lenj");
  }, 120_000);

  it.each([
    ["kind", "how-to/kind.html"],
    ["test database", "how-to/"],
  ])(
    "puts a guide first in a search for %s",
    async (words, page) => {
      await open("");
      await browser.page.click("#local-search button");
      await browser.page.locator("#localsearch-input").fill(words);
      // The list may still show the results for the first letters.
      const first = await browser.page.waitForSelector(`.results li:first-child a.result[href*="docs/${page}"]`);
      expect(await first?.evaluate((link) => link.href)).toContain(`${site}docs/${page}`);
    },
    120_000,
  );

  it("fills the placeholders of every incident", async () => {
    for (const name of readdirSync(`${repository}docs/course/incidents`)) {
      const html = await (await fetch(`${site}docs/course/incidents/${name.replace(/md$/, "html")}`)).text();
      expect([name, html.includes("--seed 1"), html.match(/\{\{.{0,20}/g)]).toEqual([name, true, null]);
    }
  });

  it.each(["playground", "docs/course", ""])("serves the directory /%s without its final slash", async (path) => {
    const response = await fetch(`${site}${path}`.replace(/\/$/, ""));
    expect([response.status, response.url]).toEqual([200, `${site}${path && `${path}/`}`]);
  });

  it("shows a lesson's placeholders and diagram", async () => {
    await open("docs/course/teaching.html");
    expect(await text("main")).toContain("{{app}} is replaced by the choice");
    await open("docs/course/14-raft.html");
    expect(await browser.page.$eval("main img", (image) => image.naturalWidth)).toBeGreaterThan(0);
  }, 120_000);

  it("links to the playground, which links back", async () => {
    await open("docs/quick-start.html");
    await Promise.all([browser.page.waitForNavigation(), browser.page.click('nav a[href$="playground/index.html"]')]);
    await browser.page.locator("::-p-text(node-3)").wait();
    expect(browser.page.url()).toContain(`${site}playground/`);
    await browser.choose("button", "Manual");
    await browser.see("dialog a", "whole manual");
    expect(await browser.page.$eval("dialog a", (link) => link.href)).toBe(`${site}index.html`);
  }, 120_000);
});
