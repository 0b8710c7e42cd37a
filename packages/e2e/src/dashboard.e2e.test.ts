// `lenj dashboard`: who may look and change; and where a browser is installed, that it shows what happens.
import { Browser, browserProgram } from "./browser.js";
import { type Dashboard, startDashboard } from "./dashboard.js";
import { describeLab, eventually, Lab } from "./lab.js";

describeLab("the dashboard", () => {
  let lab: Lab;
  let dashboard: Dashboard;

  beforeAll(async () => {
    lab = await Lab.shared();
    dashboard = await startDashboard(lab.state);
  }, 180_000);

  afterAll(async () => {
    await dashboard?.close();
    await lab.kubectl(["delete", "pod", "mislabelled", "--wait=false", "--ignore-not-found"]);
  }, 60_000);

  it("lets in who has its address, and changes something only for its own page", async () => {
    const { address } = dashboard;
    const { origin } = new URL(address);
    const entered = await fetch(address, { redirect: "manual" });
    const cookie = entered.headers.get("set-cookie")?.split(";")[0] ?? "";
    const ask = async (path: string, headers: Record<string, string>, method = "GET"): Promise<number> =>
      (await fetch(`${origin}${path}`, { method, headers })).status;
    expect(await ask("/", {})).toBe(401);
    expect([await ask("//", {}), await ask("//", { cookie })]).toEqual([401, 404]);
    expect(await ask("/", { cookie })).toBe(200);
    expect(await ask("/page/main.js", { cookie })).toBe(200);
    expect(await ask("/page/../main.js", { cookie })).toBe(404);
    expect(await ask("/heal", { cookie, origin: "http://example.org" }, "POST")).toBe(403);
    expect(await ask("/heal", { cookie, origin }, "POST")).toBe(200);
    const trace = await (await fetch(`${origin}/write`, { method: "POST", headers: { cookie, origin } })).json();
    expect(trace).toMatchObject({ leader: expect.stringMatching(/^store-/) as string, revision: expect.stringMatching(/^\d+$/) as string });
  }, 60_000);

  (browserProgram === undefined ? it.skip : it)(
    "shows the lab, by keyboard too, and what users write stays text",
    async () => {
      await lab.apply(
        '{ apiVersion: v1, kind: Pod, metadata: { name: mislabelled }, spec: { containers: [{ name: a, image: "<img/src=x>" }] } }',
      );
      const browser = await Browser.open(dashboard.address);
      const text = (selector: string): Promise<string> => browser.text(selector);
      try {
        await eventually("the leader", async () => (await text(".store[data-leads] .role")) === "leader");
        await browser.press("ArrowDown");
        await browser.press("Enter");
        // At once: what one has just chosen is meant, drawn or not.
        await browser.press("3");
        await eventually("the store to be paused", async () => (await text("#story")).includes("store-1 paused"));
        await eventually("the way back", async () => (await text("#panel .action code")).includes("lenj resume store-1"));
        await browser.press("1");
        await eventually("the store to go on", async () => (await text("#story")).includes("store-1 resumed"));
        const find =
          "[...document.querySelectorAll('.node')].forEach((node) => node.getAttribute('aria-label').match(/ [1-9]\\d* pods/) && node.click())";
        await eventually("a node with pods", async () => {
          await browser.evaluate(find);
          return (await text("#panel")).includes("mislabelled");
        });
        await browser.click("#panel button", "mislabelled");
        await eventually("what is wrong with the pod", async () => (await text("#panel .trouble")).includes("<img/src=x>"));
        expect(browser.errors).toEqual([]);
      } finally {
        await browser.close();
      }
    },
    180_000,
  );
});
