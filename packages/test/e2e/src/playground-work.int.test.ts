// The playground keeps a student's work: across tabs, lessons, reloads and releases, and when the browser's storage fails.
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { describeNeeding } from "@lenj/base/testing";
import { Browser } from "./browser.js";
import { eventually, repository, run } from "./lab.js";

const timeoutMs = 300_000;
/** Its own, because playground.int.test.ts deletes the usual one. */
const page = `${repository}dist/test/playground-work.html`;
const url = `${pathToFileURL(page).href}#/nodes`;
const screen = ".dock .xterm-rows";

/** Enters lines in the terminal, and waits for their output. */
async function enter(tab: Browser, lines: string, expected: string | RegExp): Promise<void> {
  await tab.page.bringToFront();
  await tab.page.waitForSelector(".dock .xterm textarea");
  await tab.choose(".dock [role=tab]", "Terminal");
  await tab.evaluate(`{ const clipboardData = new DataTransfer(); clipboardData.setData("text/plain", ${JSON.stringify(`${lines}\n`)});
    document.querySelector(".dock .xterm textarea").dispatchEvent(new ClipboardEvent("paste", { clipboardData })); }`);
  await tab.see(screen, expected);
}

async function showStep(tab: Browser, index: number): Promise<void> {
  await tab.fill(".step-bar select", String(index));
  await tab.see(".step-bar option:checked", `${index + 1} of`);
}

async function openSaved(tab: Browser, text: string): Promise<void> {
  await tab.choose("button", "Saved");
  await tab.see(".saved", text);
  await tab.evaluate(
    `[...document.querySelectorAll(".saved li")].find((row) => row.textContent.includes(${JSON.stringify(text)})).querySelector("button").click()`,
  );
}

/** For each stored checkpoint, the number of actions before it. */
const readCheckpoints = (tab: Browser): Promise<number[]> =>
  tab.evaluate(`new Promise((resolve) => (indexedDB.open("lenj-playground").onsuccess = ({ target }) =>
    (target.result.transaction("checkpoints").objectStore("checkpoints").getAll().onsuccess = ({ target }) =>
      resolve(target.result.map(({ checkpoint }) => checkpoint.applied)))))`);

describeNeeding(["chromium"], "the playground", () => {
  let browser: Browser;
  const tabs: Browser[] = [];
  const scenario = (name: string, body: () => Promise<void>): void => it(name, body, timeoutMs);

  /** `prepare` runs before the page's own scripts. */
  async function openTab(prepare = ""): Promise<Browser> {
    const tab = await browser.openWindow();
    tabs.push(tab);
    await tab.page.evaluateOnNewDocument(prepare);
    await tab.page.goto(url);
    return tab;
  }

  async function closeTabs(): Promise<void> {
    const errors = tabs.flatMap((tab) => tab.errors);
    for (const tab of tabs.splice(0)) await tab.close();
    expect(errors).toEqual([]);
  }

  beforeAll(async () => {
    expect(await run(process.execPath, [`${repository}scripts/dist/playground.js`, page], { timeoutMs })).toMatchObject({ code: 0 });
  }, timeoutMs);
  beforeEach(async () => {
    browser = await Browser.open("about:blank", { size: [1280, 800] });
  }, timeoutMs);
  afterEach(async () => {
    try {
      await closeTabs();
    } finally {
      await browser.close();
    }
  }, timeoutMs);

  scenario("keeps a timeline, with its files, when an action in the past starts another", async () => {
    const tab = await openTab();
    await enter(tab, "echo homework > mine; echo written-$(cat mine)", "written-homework");
    await tab.choose(".dock [role=tab]", "History");
    await tab.choose('[data-kind="action"] button', "Go to just before");
    await tab.see(".banner", "You are in the past");
    await enter(tab, "cat mine", "No such file");
    await openSaved(tab, "echo homework");
    await tab.see(screen, "written-homework");
    await enter(tab, "echo again-$(cat mine)", "again-homework");
  });

  scenario("keeps the progress, files, drafts and clusters of two tabs", async () => {
    const first = await openTab();
    await enter(first, "lenj learn start containers", "Started containers");
    const second = await openTab();
    await second.see(screen, "Started containers");
    const work = [
      [first, "one", "kubectl run custom --image=lenj.local/web:2 --env=PORT=9000; lenj learn check 1"],
      [second, "two", "kubectl create deployment web --image=lenj.local/web:1 --replicas=3; lenj learn check 2"],
    ] as const;
    for (const [tab, word, solution] of work) {
      await enter(tab, solution, /: solved/);
      await enter(tab, `echo ${word} > note; edit draft.txt; echo wrote-$(cat note)`, `wrote-${word}`);
      await tab.fillEditor(".file-editor", `draft ${word}`);
      await tab.see(".file-editor select", "(unsaved)");
    }
    for (const [tab, word] of work) {
      await tab.page.bringToFront();
      await tab.page.reload();
      await tab.see(".course-bar", "Done");
      await enter(tab, `echo read-$(cat note) # ${word}`, `read-${word}`);
      await tab.choose(".dock [role=tab]", "Editor");
      await tab.see(".file-editor .cm-content", `draft ${word}`);
    }
    await closeTabs();
    const third = await openTab();
    await third.see(".course-bar", "Done");
    await third.see(screen, "read-two");
    await openSaved(third, "# one");
    await enter(third, "echo again-$(cat note)", "again-one");
    await third.choose(".dock [role=tab]", "Editor");
    await third.see(".file-editor .cm-content", "draft one");
  });

  scenario("gives each lesson its own files and cluster, and replays only the last", async () => {
    const tab = await openTab();
    await tab.choose(".units button", "Desired state");
    await tab.choose("button", "Start lesson");
    await tab.see(screen, "Started desired-state");
    await showStep(tab, 5);
    await tab.choose(".listing button", "Edit");
    await tab.see(".file-editor .cm-content", "replicas");
    await tab.fillEditor(".file-editor", "# my own edit");
    await tab.choose(".file-editor button", "Save");
    await tab.see(".course-text", "Run uses your version of web.yaml");
    // The line after the start runs in the new cluster.
    await enter(tab, "alias k=kubectl; k create namespace earlier", "earlier created");
    await enter(tab, "lenj learn start configuration\nk get ns earlier", '"earlier" not found');
    await tab.see(".course-text h2", "Config");
    await showStep(tab, 4);
    await tab.evaluate(`document.querySelectorAll(".commands button").forEach((button) => button.click())`);
    await enter(tab, "echo has-$(k get deployment web -o yaml | grep -m 1 -o configMap)", "has-configMap");
    await tab.page.reload();
    await enter(tab, "cat ~/desired-state/web.yaml", "# my own edit");
    await tab.choose(".dock [role=tab]", "History");
    expect(await tab.see(".action-history", /.+/s)).not.toContain("create namespace");
    await openSaved(tab, "Desired state");
    await enter(tab, "k get ns earlier", /earlier\s+Active/);
  });

  scenario("continues a long session from its checkpoint, and still rewinds and shares it exactly", async () => {
    const tab = await openTab();
    await enter(tab, "kubectl run redis --image=redis; lenj partition node-1 node-2; echo mine > note; echo wrote-$?", "wrote-0");
    await tab.fill("[aria-label=Speed]", "100");
    await enter(tab, "sleep 150; echo slept-$?", "slept-0");
    await tab.fill("[aria-label=Speed]", "1");
    await enter(tab, "echo visits-$(kubectl exec redis -- redis-cli incr visits)", "visits-1");
    await eventually("a checkpoint", async () => (await readCheckpoints(tab)).includes(3), timeoutMs);

    // A tab that only looks at the session saves no copy of it.
    const second = await openTab();
    await second.see(".banner", "continues from a checkpoint");
    await second.choose(".banner button", "Replay instead");
    await second.see(screen, /visits-1\s*~ \$\s*$/);
    await tab.page.bringToFront();
    await tab.page.reload();
    await tab.see(".banner", "continues from a checkpoint");
    await tab.see("#counts", "1/1 pods");
    await enter(tab, "echo $(cat note)-$(kubectl exec redis -- redis-cli incr visits)-$(lenj faults | grep -c node-1)", "mine-2-1");
    expect(await tab.evaluate(`Object.keys(localStorage).filter((key) => key.includes("session-")).length`)).toBe(1);
    await tab.page.reload();
    await tab.see(screen, "mine-2-1");
    expect(await tab.text(".banner")).not.toContain("differs");

    await tab.choose("button", "Share");
    const link = await eventually(
      "the link",
      () => tab.evaluate<string | undefined>(`document.querySelector("dialog input")?.value || undefined`),
      timeoutMs,
    );
    await tab.press("Escape");
    await second.page.bringToFront();
    await second.page.goto(link);
    expect(await second.see(".banner", /hash \w+/)).toBe("hash matches");
    await second.see(screen, "mine-2-1");
    await second.see("#counts", "1/1 pods");

    await tab.page.bringToFront();
    await tab.choose(".dock [role=tab]", "History");
    await tab.choose('[data-kind="action"] button', "Go to just before");
    await tab.see(".banner", "You are in the past");
    await tab.choose(".banner button", "Go to the end");
    await tab.see(screen, "mine-2-1");
  });

  scenario("keeps the checkpoints from a container's JavaScript", async () => {
    const tab = await openTab();
    const script = `log("has", typeof globalThis.indexedDB, typeof globalThis.Worker, typeof globalThis.Blob)`;
    await enter(
      tab,
      `kubectl run spy --image=lenj.local/web:1 --restart=Never -- node -e '${script}'; sleep 3; kubectl logs spy`,
      "has undefined undefined function",
    );
  });

  scenario("opens what release 0.2.0 has stored", async () => {
    const stored = readFileSync(`${repository}packages/test/e2e/testdata/playground-storage-0.2.0.json`, "utf8");
    const tab = await openTab(`if (localStorage.length === 0) Object.assign(localStorage, ${stored})`);
    const expectWork = async (): Promise<void> => {
      await tab.choose(".dock [role=tab]", "Editor");
      await tab.see(".file-editor .cm-content", "an unsaved draft");
      await enter(tab, "cat ~/note; head -n 1 ~/quiz.md", /my\snote\s*#\sQuiz/);
    };
    await tab.see(".course-bar", "1 of 2");
    await tab.see(".step-bar option:checked", /^2 of/);
    await enter(tab, "kubectl get pod custom", /custom\s+1\/1/);
    await expectWork();
    await enter(tab, "lenj learn start pods", "Started pods");
    await tab.page.reload();
    await tab.see(screen, "Started pods");
    await expectWork();
  });

  scenario("says for as long as the storage is full that it cannot save, and then saves", async () => {
    const tab = await openTab();
    await enter(tab, "echo before-$?", "before-0");
    await tab.evaluate(`for (let size = 2 ** 22; size >= 1; size /= 2) try { localStorage["filler" + size] = "x".repeat(size) } catch {}`);
    await enter(tab, "echo kept > note; echo wrote-$?", "wrote-0");
    await tab.see(".banner", "Cannot save your work");
    const warnings: string[] = [];
    tab.page.on("dialog", (dialog) => {
      warnings.push(dialog.type());
      void dialog.accept();
    });
    await tab.page.reload();
    expect(warnings).toEqual(["beforeunload"]);
    await enter(tab, "echo read-$(cat note)", "read-kept");
    await tab.see(".banner", "Cannot save your work");
    await tab.evaluate(`for (const key of Object.keys(localStorage)) if (key.startsWith("filler")) localStorage.removeItem(key)`);
    await enter(tab, "echo after-$?", "after-0");
    expect(await tab.text(".banner")).toBe("");
    await closeTabs();
    await enter(await openTab(), "echo again-$(cat note)", "again-kept");
  });

  scenario("works without storage, and says that it cannot save", async () => {
    const tab = await openTab(`for (const area of ["localStorage", "sessionStorage"])
      Object.defineProperty(window, area, { get() { throw new DOMException("denied", "SecurityError"); } })`);
    await enter(tab, "echo kept > note; echo wrote-$?", "wrote-0");
    await tab.see(".banner", "Cannot save your work");
    await enter(tab, "lenj learn start pods\necho read-$(cat ~/note)", "read-kept");
    await openSaved(tab, "echo kept");
    await tab.see(screen, "wrote-0");
    await tab.choose("button", "Saved");
    expect(await tab.accessibilityViolations()).toEqual([]);
    await tab.press("Escape");
    await tab.choose("button", "Manual");
    await tab.see("dialog", "Keep your work");
    expect(await tab.accessibilityViolations()).toEqual([]);
  });
});
