// The playground in real browsers. The tests in Chromium continue each other's session.
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { describeNeeding, freePort, itNeeding, temporaryDirectory } from "@lenj/base/testing";
import { readContent } from "@lenj/playground/drivers/content";
import { encodeLink } from "@lenj/playground/replay/link";
import { Player } from "@lenj/playground/replay/player";
import type { Recording } from "@lenj/playground/replay/recording";
import { startSession } from "@lenj/playground/session/session";
import { Browser } from "./browser.js";
import { eventually, lenjProgram, repository, run, stop } from "./lab.js";

const timeoutMs = 300_000;
const file = `${repository}dist/playground/index.html`;
const screen = ".dock .xterm-rows";
const storyScript = `(set -e
kubectl apply -f examples/deployment.yaml -f examples/service.yaml
kubectl rollout status deployment/web
lenj kill store-1 --for 3s
lenj partition node-3 --for 2s
lenj delay node-2 20ms --for 5s
kubectl set image deployment/web web=lenj.local/web:2
kubectl rollout status deployment/web
kubectl exec deployment/web -- wget -qO- http://web/)`;

let server: ChildProcess;
let port: string;
let story: Recording;
let greeting: string;

const served = (): string => `http://127.0.0.1:${port}/`;
const linkTo = async (recording: Recording): Promise<string> => `${pathToFileURL(file).href}#/nodes?replay=${await encodeLink(recording)}`;

beforeAll(async () => {
  port = String(await freePort());
  server = spawn(process.execPath, [lenjProgram, "playground", "--port", port], { stdio: ["ignore", "pipe", "inherit"] });
  let said = "";
  server.stdout?.on("data", (text) => (said += text));
  const session = await startSession({ seed: 42, content: readContent() });
  const player = new Player(session);
  await player.act({ type: "script", text: storyScript });
  await player.advance({ timeMs: 300_000 }, () => session.terminal.state.running === undefined);
  story = player.recording;
  const output = session.terminal.takeOutput();
  await session.close();
  expect(output).toContain("Hello from web-");
  greeting = /Hello from \S+/.exec(output)?.[0] ?? "";
  await eventually("lenj playground", () => said.includes(served()), timeoutMs);
}, timeoutMs);
afterAll(() => stop(server, "SIGTERM"));

it(
  "serves one page of at most 1.5 MB gzipped, with the licences of its libraries",
  async () => {
    const html = await (await fetch(served())).text();
    expect(gzipSync(html).length).toBeLessThanOrEqual(1_500_000);
    for (const name of ["preact", "@xterm/xterm", "marked", "yaml"]) expect(html.includes(`=\n${name} `)).toBe(true);
    expect((await fetch(`${served()}package.json`)).status).toBe(404);
    expect((await run(process.execPath, [lenjProgram, "playground", "--port", port])).stderr).toContain(`port ${port} is in use`);
  },
  timeoutMs,
);

it(
  "npm run playground writes the page that is served",
  async () => {
    rmSync(file);
    expect(await run("npm", ["run", "playground"], { timeoutMs })).toMatchObject({ code: 0 });
    expect(readFileSync(file, "utf8") === (await (await fetch(served())).text())).toBe(true);
  },
  timeoutMs,
);

itNeeding(
  ["firefox"],
  "Firefox replays a story from Node.js with the same trace hash",
  async () => {
    const browser = await Browser.open(await linkTo(story), { engine: "firefox", size: [1000, 700] });
    try {
      expect(await browser.see(".banner", /hash \w+/)).toBe("hash matches");
      await browser.see(screen, greeting);
    } finally {
      await browser.close();
    }
  },
  timeoutMs,
);

describeNeeding(["chromium"], "Chromium", () => {
  let browser: Browser;
  const scenario = (name: string, body: () => Promise<void>): void => it(name, body, timeoutMs);
  const press = (label: string): Promise<void> => browser.choose("button", label);
  const keys = (text: string): Promise<void> => browser.page.type(".dock .xterm textarea", text);
  const paste = (text: string): Promise<void> =>
    browser.evaluate(`{ const clipboardData = new DataTransfer(); clipboardData.setData("text/plain", ${JSON.stringify(text)});
      document.querySelector(".dock .xterm textarea").dispatchEvent(new ClipboardEvent("paste", { clipboardData })); }`);
  const share = async (): Promise<string> => {
    await press("Share");
    const link = await eventually(
      "the link",
      () => browser.evaluate<string | undefined>(`document.querySelector("dialog input")?.value || undefined`),
      timeoutMs,
    );
    await browser.press("Escape");
    return link;
  };
  const open = async (url: string): Promise<void> => {
    await browser.page.goto("about:blank");
    await browser.page.goto(url);
  };

  beforeAll(async () => {
    browser = await Browser.open(await linkTo(story), { size: [1280, 800], colorScheme: "light" });
  }, timeoutMs);
  afterAll(() => browser.close());
  afterEach(() => expect(browser.errors.splice(0).filter((error) => !error.includes("/probe"))).toEqual([]));

  scenario("replays that story from a file with the same trace hash", async () => {
    expect(await browser.see(".banner", /hash \w+/)).toBe("hash matches");
    await browser.see(screen, greeting);
    expect(await browser.accessibilityViolations()).toEqual([]);
  });

  scenario("reports a damaged link, and denies the page and the worker the network", async () => {
    await open(`${served()}#/nodes?replay=${(await encodeLink(story)).slice(0, -9)}`);
    await browser.see(".banner", "This link is damaged");
    await press("Dismiss");
    await browser.see("#counts", "3/3 nodes");
    const probe = `fetch("${served()}probe", { mode: "no-cors" }).then(() => "sent", () => "denied")`;
    expect([await browser.evaluate(probe), await browser.page.workers().at(-1)?.evaluate(probe)]).toEqual(["denied", "denied"]);
  });

  scenario("has a terminal with completion, history, paste and Ctrl-C, and an editor", async () => {
    await keys("kubectl get namesp\t");
    await browser.see(screen, "namespaces");
    await keys("-w\n");
    await browser.see(screen, "kube-system");
    await browser.page.keyboard.down("Control");
    await browser.press("c");
    await browser.page.keyboard.up("Control");
    await browser.see(screen, "^C");
    await paste("cat > a <<E\none\nE\nn=$((n+1)); echo $(cat a)-$n\n");
    await browser.see(screen, "one-1");
    await browser.press("ArrowUp");
    await browser.press("Enter");
    await browser.see(screen, "one-2");
    await paste("echo other-$n\n");
    await browser.see(screen, "other-2");
    await paste("\x12echo");
    await browser.see(screen, /search\)`echo':\secho\sother/);
    await paste("\x12?");
    await browser.see(screen, /failed\sreverse-i-search\)`echo\?':\sn=/);
    await browser.press("Enter");
    await browser.see(screen, "one-3");
    await paste("edit p.yaml\n");
    await browser.fillEditor(
      ".file-editor",
      "{ apiVersion: v1, kind: Pod, metadata: { name: edited }, spec: { containers: [{ name: web, image: 'lenj.local/web:1' }] } }",
    );
    await press("Apply");
    await browser.see("#counts", "1/1 pods");
    await paste("kubectl exec -it edited -- sh\n");
    await browser.see(screen, /#\s*$/);
    await paste("echo in-$HOSTNAME; exit\n");
    await browser.see(screen, /in-edited\s*~\s\$/);
  });

  scenario("steps, survives a reload, rewinds and branches", async () => {
    await browser.choose(".top-bar button", "Create");
    await browser.fillEditor(
      "dialog",
      "{ apiVersion: v1, kind: Pod, metadata: { name: clicked }, spec: { containers: [{ name: web, image: 'lenj.local/web:1' }] } }",
    );
    await browser.choose("dialog button[type=submit]", "Create");
    await browser.see("#counts", "2/2 pods");
    await press("Step one event");
    const step = Number(await browser.see(".banner", /(?<=Step )\d+(?=: \S)/));
    await browser.page.reload();
    await browser.see("#counts", "2/2 pods");
    expect(await browser.text(".banner")).not.toContain("differs");
    await press("Step one event");
    await browser.see(".banner", `Step ${step + 1}:`);
    await press("History");
    await browser.choose('[data-kind="action"] button', "Go to just before");
    await browser.see(".banner", "You are in the past");
    await browser.see("#counts", "1/1 pods");
    await browser.choose(".dock [role=tab]", "Terminal");
    await paste("sleep 5; echo pods: $(kubectl get pods -o name).\n");
    await press("Fast-forward");
    await browser.see(screen, "pods: pod/edited.");
    await browser.click("button", "Stop here");
  });

  scenario("keeps files in a new cluster, and leads through a lesson", async () => {
    await press("New cluster");
    await press("Start new cluster");
    await paste("echo kept-$(cat a)\n");
    await browser.see(screen, "kept-one");
    await browser.choose(".units button", "Desired state");
    await press("Start lesson");
    await browser.see(screen, "Started");
    await browser.choose(".top-bar button", "Create");
    await browser.see("dialog", "kubectl create -n learn-desired-state");
    await browser.press("Escape");
    await browser.choose(".step-bar button", "Next");
    await browser.see(".step-bar option:checked", /^2 of \d+: Declare the result/);
    expect(await browser.text(".course-text")).not.toContain("After this lesson");
    await browser.choose(".step-bar button", "Back");
    await browser.see(".course-text", "After this lesson");
    await goToStep("The control loop");
    await eventually("the diagram", () => browser.evaluate<boolean>(`document.querySelector(".diagram img").naturalWidth > 0`), timeoutMs);
    // These commands apply a file that only the step before lists.
    await goToStep("Break it");
    await browser.evaluate(`[...document.querySelectorAll(".commands button")].at(-1).click()`);
    await browser.see(screen, "deployment.apps/web created");
    await goToStep("Exercise 1");
    await solve();
    await browser.see(".course-bar", /1 of \d/);
    await press("Pause");
    await browser.prefer("dark");
    await browser.page.setViewport({ width: 420, height: 800 });
    expect(await browser.accessibilityViolations()).toEqual([]);
    expect(await browser.evaluate("document.documentElement.scrollWidth")).toBe(420);
    await browser.page.setViewport({ width: 1280, height: 800 });
  });

  scenario("keeps the open lesson and its step across a reload", async () => {
    await press("Contents");
    await browser.choose(".units button", "Pods and sidecars");
    await goToStep("Probes");
    await browser.page.reload();
    await browser.see(".banner", "Paused");
    await browser.see(".course-text", /Pods and sidecars\s*Probes/);
    await press("Contents");
    await browser.choose(".units button", "Desired state");
    await browser.see(".course-text h3", "Exercise 1");
    await browser.see(".exercise [role=status]", "Solved");
  });

  scenario("carries a teacher's incident in a link, and asks before it runs the link's code", async () => {
    const directory = temporaryDirectory("playground");
    const incident = readFileSync(`${repository}docs/course/incidents/01-connection-refused.md`, "utf8");
    writeFileSync(`${directory}/quiz.md`, incident.replace(/.*/, "# Quiz\n\nText <b>stays</b> [text](javascript:void(0))."));
    await press("New cluster");
    await press("Start new cluster");
    await press("Contents");
    await paste("echo 'log(6 * 7)' > own.js; lenj image define own:1 own.js\n");
    await browser.see(screen, "Defined own:1");
    await (await browser.page.$("input[type=file]"))?.uploadFile(`${directory}/quiz.md`);
    await browser.see(screen, "both replicas.");
    await open(await share());
    await browser.see("dialog", "log(6 * 7)");
    await press("Run the code");
    expect(await browser.see(".banner", /hash \w+/)).toBe("hash matches");
    await browser.see(".course", "Text <b>stays</b> text.");
    expect(await browser.text(".course a")).toBe("");
    await press("Resume");
    await solve();
    await browser.see("details[open]", "targetPort");
  });

  scenario("replays a link of release aaeec7b7, and says that its trace differs", async () => {
    const link = readFileSync(`${repository}packages/test/e2e/testdata/playground-link-aaeec7b7.txt`, "utf8").trim();
    await open(`${served()}#/nodes?replay=${link}`);
    await browser.see(".banner", "hash differs");
    await browser.see(screen, "from-a-release!");
  });

  scenario("reports a different trace, and replaces a stuck worker", async () => {
    await open(await linkTo({ seed: 1, actions: [], end: { steps: 0, timeMs: 3_000, hash: "other" } }));
    await browser.see(".banner", "hash differs");
    await paste("echo fine-$?\n");
    await press("Resume");
    await browser.see(screen, "fine-0");
    await paste("echo last-$?\n");
    await browser.see(screen, "last-0");
    // As silent as an endless loop, without its CPU time.
    await browser.page.workers().at(-1)?.evaluate("void (self.postMessage = () => {})");
    await browser.see(".banner", /working on one step for \d+ seconds/);
    await press("Undo the last action");
    await browser.see(screen, /fine-0\s*~\s\$\s\^C\s*~\s\$\s*$/);
  });

  scenario("watches in a second terminal, which a link and a rewind replay", async () => {
    const [first, second] = ['[data-terminal="1"] .xterm-rows', '[data-terminal="2"] .xterm-rows'];
    await press("New cluster");
    await press("Start new cluster");
    await press("Split");
    await browser.see(second, /~\s\$/);
    await browser.page.keyboard.type("kubectl get ns -w\n");
    await browser.see(second, "kube-system");
    await paste("kubectl create namespace watched\n");
    await browser.see(second, "watched");
    expect(await browser.text(first)).not.toContain("kube-system");
    await press("Split");
    await open(await share());
    expect(await browser.see(".banner", /hash \w+/)).toBe("hash matches");
    await browser.see(second, "watched");
    await expectInView(".console", 2);
    expect(await browser.accessibilityViolations()).toEqual([]);
    await press("History");
    await browser.choose('[data-kind="action"] button', "Go to just before");
    await browser.see(".banner", "You are in the past");
    await browser.choose(".dock [role=tab]", "Terminal");
    await browser.see(second, /^(?!.*watched).*kube-system/s);
    const time = await browser.text("#clock");
    await open(await share());
    await browser.see(".banner", "You are in the past");
    await browser.see(second, /^(?!.*watched).*kube-system/s);
    expect(await browser.text("#clock")).toBe(time);
    await press("Go to the end");
    await browser.see(second, "watched");
  });

  for (const [width, height] of [
    [1366, 650],
    [1536, 730],
  ] as const)
    scenario(`shows what the demonstrations and lessons point to in ${width}x${height}`, async () => {
      await browser.close();
      browser = await Browser.open(`${served()}#/nodes`, { size: [width, height], colorScheme: "light" });
      await browser.see("#counts", "3/3 nodes");
      await press("Deploy an app");
      await browser.see("#counts", "3/3 pods");
      await expectInView(".course-bar, .dock .xterm", 2);
      await expectInView(".node .pod-name", 3);
      await paste("kubectl set image deployment/web web=lenj.local/web:2; kubectl rollout status deployment/web; echo done-$?\n");
      await browser.see(screen, "done-0");
      await browser.see(".node-cards", /^(?!(.*web-){4})/);
      // The banner of a paused cluster takes some of the height.
      await press("Pause");
      await browser.see(".banner", "Paused");
      await expectInView(".host", 10);
      await expectInView(".host .name, .node .pod-name", 13);
      await browser.choose(".pod-name", "web-");
      await browser.see("#panel", "Pod in default");
      await expectInView(".host", 10);
      await browser.choose("#panel a", "Summary");
      await browser.choose("[role=tab]", "Scheduling");
      await expectInView(".filter-results li, .scores tfoot td", 6);
      await browser.choose(".sidebar a", "Workloads");
      await expectInView(".tree-name", 6);
      await browser.choose(".tree-name a", "web");
      await browser.choose("[role=tab]", "Writes");
      await expectInView(".writes > li:nth-child(-n + 3)", 3);
      await browser.choose(".sidebar a", "Raft");
      await expectInView('[aria-label="Members"] :is(.raft-ring, tbody tr)', 4);
    });

  /** Waits for `count` elements. The window and their scrolling ancestors must show all of each, with text of at least 12 pixels. */
  async function expectInView(selector: string, count: number): Promise<void> {
    const all = `[...document.querySelectorAll(${JSON.stringify(selector)})]`;
    await eventually(`${count} of ${selector}`, () => browser.evaluate<boolean>(`${all}.length === ${count}`), 60_000);
    const hidden = await browser.evaluate(`${all}.filter((element) => {
      const box = element.getBoundingClientRect();
      const frames = [new DOMRect(0, 0, innerWidth, innerHeight)];
      for (let parent = element.parentElement; parent; parent = parent.parentElement)
        if (getComputedStyle(parent).overflow !== "visible") frames.push(parent.getBoundingClientRect());
      const isOutside = ({ top, right, bottom, left }) => Math.max(top - box.top, box.right - right, box.bottom - bottom, left - box.left) > 1;
      return box.height === 0 || frames.some(isOutside) || parseFloat(getComputedStyle(element).fontSize) < 12;
    }).map((element) => element.textContent)`);
    expect(hidden).toEqual([]);
  }

  async function goToStep(title: string): Promise<void> {
    const position = await browser.see(".step-bar option", new RegExp(`\\d+(?= of \\d+: ${title})`));
    await browser.fill(".step-bar select", String(Number(position) - 1));
    await browser.see(".course-text h3", title);
  }

  /** The first exercise's check fails, and passes after the commands of its solution. */
  async function solve(): Promise<void> {
    await browser.choose(".exercise button", "Check");
    await browser.see(screen, "not solved yet");
    await browser.evaluate(`document.querySelector(".exercise").querySelectorAll(".commands button").forEach((button) => button.click())`);
    await paste("lenj learn check 1 --wait 2m\n");
    await browser.see(".exercise [role=status]", "Solved");
  }
});
