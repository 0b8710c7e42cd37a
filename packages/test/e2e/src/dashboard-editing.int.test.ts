// The dashboard's editor and its actions on workloads, on the playground's page. The tests continue each other's session.
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { describeNeeding, freePort, temporaryDirectory } from "@lenj/base/testing";
import type { KeyInput } from "puppeteer-core";
import { Browser } from "./browser.js";
import { eventually, lenjProgram, stop } from "./lab.js";

const timeoutMs = 300_000;

describeNeeding(["chromium"], "the dashboard in the playground", () => {
  let server: ChildProcess;
  let browser: Browser;
  const scenario = (name: string, body: () => Promise<void>): void => it(name, body, timeoutMs);
  const type = (text: string): Promise<void> => browser.page.keyboard.type(text);
  const visit = (hash: string): Promise<unknown> => browser.evaluate(`location.hash = "#/${hash}"`);
  const texts = (selector: string): Promise<string[]> =>
    browser.evaluate(`[...document.querySelectorAll("${selector}")].map((one) => one.textContent)`);
  const chord = async (modifier: KeyInput, key: KeyInput): Promise<void> => {
    await browser.page.keyboard.down(modifier);
    await browser.press(key);
    await browser.page.keyboard.up(modifier);
  };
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

  scenario("indents with Tab, takes no text as a shortcut, and is left with Esc and Tab", async () => {
    await shell("edit x.yaml");
    await browser.page.waitForSelector(".file-editor .cm-content:focus");
    await type("spec:\n");
    await browser.press("Tab");
    await type("replicas: 5\nt: 'a' # b\n");
    await chord("Shift", "Tab");
    await browser.press("Escape");
    await type("zz");
    await browser.press("Backspace");
    expect(await texts(".cm-line")).toEqual(["spec:", "  replicas: 5", "  t: 'a' # b", "z"]);
    expect(await Promise.all(["key", "literal", "string", "comment"].map((token) => browser.text(`.yaml-${token}`)))).toEqual([
      "spec: replicas: t:",
      "5",
      "'a'",
      "# b",
    ]);
    await expectNoShortcut();
    await browser.see(".yaml-problems", "Line 4: could not find expected ':'");
    await browser.fillEditor(".file-editor", "gone");
    await chord("Control", "z");
    await browser.see(".cm-content", "spec:");
    await browser.press("Escape");
    await browser.press("Tab");
    expect(await browser.page.$(".cm-content:focus")).toBeNull();
  });

  scenario("saves a file that is not YAML, without highlighting", async () => {
    await shell("edit notes.txt");
    await browser.see(".file-editor option:checked", "notes.txt");
    await browser.fillEditor(".file-editor", "key: one: two\n");
    expect(await texts(".yaml-key")).toEqual([]);
    await chord("Control", "s");
    await shell("cat notes.txt");
    await browser.see(".dock .xterm-rows", /key:.one:.two/);
  });

  scenario("marks the lines that violate the cluster's schema, in both themes", async () => {
    await browser.choose(".top-bar button", "Create");
    await browser.page.waitForSelector("dialog .cm-content:focus");
    await browser.fillEditor("dialog", 'apiVersion: v1\nkind: Secret\ntype: "a" # b\nimmutable: 1\n---\napiVersion: v1\nkind: Pot');
    await browser.see(".yaml-problems", /Line 4: "immutable" must be of type boolean.*Line 7: unknown kind "Pot"/);
    expect(await texts(".yaml-problem")).toEqual(["immutable: 1", "kind: Pot"]);
    for (const scheme of ["dark", "light"] as const) {
      await browser.prefer(scheme);
      await browser.page.waitForSelector(`html[data-theme=${scheme}]`);
      expect(await browser.accessibilityViolations()).toEqual([]);
    }
    await browser.choose(".yaml-problems button", "Line 4");
    await type("# ");
    await browser.see(".yaml-problems", /^Line 7/);
    await browser.press("Escape");
    await browser.press("Tab");
    expect(await browser.evaluate("document.activeElement.textContent")).toContain("Line 7");
    await browser.press("Escape");
    await browser.page.waitForSelector("dialog", { hidden: true });
  });

  scenario("edits an object, and shows the cluster's text again after Discard", async () => {
    await visit("workloads?ns=default&object=Deployment.apps/default/web&tab=yaml");
    await browser.see(".cm-content", "kind: Deployment");
    await browser.page.focus(".cm-content");
    await chord("Control", "End");
    await type("extra: 1");
    await browser.see(".yaml-problems", /^Line \d\d: unknown field "extra"$/);
    await browser.choose(".object-detail button", "Discard");
    await browser.see(".yaml-problems", /^$/);
    await browser.see(".object-detail", "Type to edit");
    expect(await browser.text(".cm-content")).not.toContain("extra");
  });

  scenario("restarts a Deployment, and rolls it back to a chosen revision", async () => {
    await browser.choose(".object-detail button", "Roll back");
    await browser.see("dialog", "There is no earlier revision");
    await browser.press("Escape");
    await browser.choose(".object-detail button", "Restart");
    await browser.choose("dialog button[type=submit]", "Restart");
    await browser.see(".view .tree-name", "rev 2");
    await shell("kubectl set image deployment/web web=lenj.local/web:2; kubectl rollout pause deployment/web");
    await browser.see(".dock .xterm-rows", /web.paused/);
    await browser.choose(".object-detail button", "Roll back");
    await browser.see("dialog", /Revision 3 \(current\): lenj.local\/web:2.*--to-revision=2/);
    await browser.choose("dialog label", "Revision 1");
    await browser.see("dialog", "kubectl rollout undo deployment.apps/web -n default --to-revision=1");
    await browser.choose("dialog button[type=submit]", "Roll back");
    await browser.see("dialog [role=alert]", "cannot rollback a paused deployment");
    await shell("kubectl rollout resume deployment/web");
    await browser.see(".dock .xterm-rows", /web.resumed/);
    await browser.choose("dialog button[type=submit]", "Roll back");
    await browser.page.waitForSelector("dialog", { hidden: true });
    await shell("kubectl rollout status deploy/web; kubectl get deploy web -o jsonpath='[{..image}|{..template.metadata.annotations}]'");
    await browser.see(".dock .xterm-rows", "[lenj.local/web:1|]");
  });

  scenario("shows the log of a workload's pod with timestamps, and downloads it", async () => {
    await browser.see("#counts", "3/3 pods");
    await browser.choose(".object-detail [role=tab]", "Logs");
    await browser.see("select[aria-label=Pod]", /^(web-\S+ \(Running\)){3}$/);
    const pod = (await texts("select[aria-label=Pod] option"))[2]?.split(" ")[0] ?? "";
    await browser.see(".container-log", /^Listening/);
    // In this order, a line with a timestamp can only be of the chosen pod.
    await browser.fill("select[aria-label=Pod]", pod);
    await browser.choose(".object-detail label", "Timestamps");
    const line = await browser.see(".container-log", /^[\d-]+T[\d:.]+Z Listening.*/);
    const downloadPath = temporaryDirectory();
    await (await browser.page.createCDPSession()).send("Browser.setDownloadBehavior", { behavior: "allow", downloadPath });
    await browser.choose(".object-detail button", "Download");
    const file = `${downloadPath}/${pod}_web.log`;
    await eventually("the download", () => existsSync(file) && readFileSync(file, "utf8").startsWith(line));
  });

  scenario("sorts workloads below their owners", async () => {
    await shell("kubectl run broken --image=lenj.local/missing:1");
    await visit("workloads?ns=default");
    await browser.choose(".view th button", "Name");
    await browser.see(".view .tree-name", /^Pod broken +Deployment web +ReplicaSet/);
    await browser.choose(".view th button", "Name");
    await browser.see(".view .tree-name", /^Deployment web +ReplicaSet.*Pod broken $/);
  });

  scenario("creates the rest of a manifest after a failure, and marks an object that is being deleted", async () => {
    const claim = (name: string, storage: string): string =>
      `{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: ${name}, finalizers: [example.com/keep] }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: ${storage} } } } }`;
    await visit("volumes?ns=default");
    await browser.choose(".top-bar button", "Create");
    await browser.choose("dialog button", "Discard");
    await browser.choose(".top-bar button", "Create");
    await browser.see("dialog .cm-content", "name: example");
    await browser.fillEditor("dialog", `${claim("a", "1Gi")}\n---\n${claim("B", "2Gi")}`);
    await browser.choose("dialog button[type=submit]", "Create");
    await browser.see("dialog [role=alert]", /line 1: .*"B".*PersistentVolumeClaim a created/s);
    await browser.see("dialog .cm-content", /^[^-]*name: B[^-]*$/);
    await browser.fillEditor("dialog", claim("b", "2Gi"));
    await browser.choose("dialog button[type=submit]", "Create");
    await browser.choose(".object-detail button", "Delete");
    await browser.choose("dialog button[type=submit]", "Delete");
    await browser.see(".toasts", /PersistentVolumeClaim b is being deleted.*example.com\/keep/);
    await browser.see(".view .tree-name", /^a bTerminating$/);
  });

  scenario("refuses more replicas than the field can hold", async () => {
    await visit("workloads?object=Deployment.apps/default/web");
    await browser.see(".object-detail .facts", "Imageslenj.local/web:1");
    await browser.choose(".object-detail button", "Scale");
    await browser.fill("dialog input", "99999999999");
    await browser.page.waitForSelector("dialog input:out-of-range");
    await browser.press("Escape");
  });

  scenario("opens an object by its name in Health", async () => {
    await visit("health");
    await browser.choose(".findings a", "broken");
    await browser.see(".object-detail h2", "broken");
  });
});
