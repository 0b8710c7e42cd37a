// Two tabs of the dashboard that stay open while their lab stops, restarts and is replaced. The tests continue each other's session.
import { Browser } from "./browser.js";
import { type Dashboard, startDashboard } from "./dashboard.js";
import { describeLab, eventually, Lab } from "./lab.js";

const timeoutMs = 240_000;
const size = ["--compact", "--nodes", "1"];
const talker = "{ apiVersion: v1, kind: Pod, metadata: { name: talker }, spec: { containers: [{ name: a, image: 'lenj.local/web:1' }] } }";
const banner = "main > [data-freshness]";

describeLab("the dashboard of a lab that changes", () => {
  let lab: Lab;
  let dashboard: Dashboard;
  let first: Browser;
  let second: Browser;
  const scenario = (name: string, body: () => Promise<void>): void => it(name, body, timeoutMs);
  const visit = (tab: Browser, hash: string): Promise<unknown> =>
    tab.evaluate(`location.hash = "#/${hash}"; dispatchEvent(new Event("hashchange"))`);
  const inBoth = (check: (tab: Browser) => Promise<unknown>): Promise<unknown> => Promise.all([first, second].map(check));
  const say = (text: string): Promise<boolean> =>
    eventually("exec", async () => (await lab.kubectl(["exec", "talker", "--", "sh", "-c", `echo ${text} > /proc/1/fd/1`])).code === 0);
  const expectLive = async (tab: Browser): Promise<void> => {
    await tab.see("#counts", "1/1 nodes");
    await tab.see("[data-freshness]", /^$/);
  };
  const expectStale = async (tab: Browser, reason: string): Promise<void> => {
    await tab.see(banner, new RegExp(`${reason}.*last known state, from \\d`));
    expect(await tab.text("#counts")).toBe("");
    expect(await tab.text("#health")).not.toContain("Healthy");
  };

  beforeAll(async () => {
    lab = await Lab.own(...size);
    await lab.apply(talker);
    dashboard = await startDashboard(lab.state);
    first = await Browser.open(dashboard.address, { size: [1280, 800] });
    second = await first.openWindow();
    await visit(first, "workloads?object=Pod/default/talker&tab=logs");
    await visit(second, "workloads");
    await first.see("[role=log]", "Listening");
    await inBoth(expectLive);
  }, timeoutMs);
  afterAll(async () => {
    await first?.close();
    await dashboard?.close();
    await lab?.down();
  }, timeoutMs);
  afterEach(() => expect([...first.errors, ...second.errors]).toEqual([]));

  scenario("marks a log while the API server is down, and continues it afterwards", async () => {
    await lab.mustLenj("kill", "apiserver-1", "--hold");
    await inBoth((tab) => expectStale(tab, "The API server is not responding"));
    await second.see("tbody", "talker");
    await lab.mustLenj("start", "apiserver-1");
    await say("after-the-restart");
    await first.see("[role=log]", /^Listening[^L]*after-the-restart/);
    await inBoth(expectLive);
  });

  scenario("marks a log whose node does not respond, although its stream stays open", async () => {
    await lab.mustLenj("pause", "node-1/kubelet");
    await first.see("[data-freshness]", /(10250: i\/o timeout|node is not responding)\. This is the last known state/);
    await lab.mustLenj("resume", "node-1/kubelet");
    await lab.up();
    await say("after-the-pause");
    await first.see("[role=log]", /after-the-pause/);
    await inBoth(expectLive);
  });

  scenario("marks the objects while the API server is paused, whose watches stay open", async () => {
    await lab.mustLenj("pause", "apiserver-1");
    await expectStale(second, "The API server is not responding");
    await lab.mustLenj("resume", "apiserver-1");
    await inBoth(expectLive);
  });

  scenario("shows the last known state of a stopped lab, loads no view without end, and resumes", async () => {
    await lab.mustLenj("down");
    await inBoth((tab) => expectStale(tab, "is not running"));
    await second.see("tbody", "talker");
    await second.page.reload();
    await second.see(banner, "is not running");
    for (const view of await second.evaluate<string[]>(`[...document.querySelectorAll(".sidebar a")].map((link) => link.hash.slice(2))`)) {
      await visit(second, `${view}?object=Pod/default/talker`);
      await second.see(".object-detail", "Not available");
      await second.see("main", /^(?!.*Loading)/s);
    }
    await visit(second, "workloads");
    await lab.up();
    await say("after-the-start");
    await first.see("[role=log]", "after-the-start");
    await inBoth(expectLive);
  });

  scenario("shows only the new lab after a purge", async () => {
    await lab.mustLenj("down", "--purge");
    await inBoth((tab) => expectStale(tab, "No lab in"));
    await lab.up(...size);
    await lab.apply(talker.replace("talker", "successor"));
    await second.see("tbody", "successor");
    expect(await second.text("tbody")).not.toContain("talker");
    await first.see(".object-detail", "This object does not exist");
    expect(await first.text("[role=log]")).toBe("");
    await visit(second, "writes?q=default/");
    await second.see("tbody", "successor");
    expect(await second.text("tbody")).not.toContain("talker");
  });
}, ["chromium"]);
