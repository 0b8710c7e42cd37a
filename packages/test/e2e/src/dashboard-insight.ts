// The Writes, Scheduler, Raft and Experiments views. They share the lab and the browser of dashboard.e2e.test.ts.
import { existsSync, readFileSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import type { Browser } from "./browser.js";
import { eventually, type Lab } from "./lab.js";

export interface DashboardTest {
  readonly lab: Lab;
  readonly browser: Browser;
  /** These two use the test's namespace. */
  readonly k: (...args: string[]) => Promise<string>;
  readonly visit: (view: string, params?: string) => Promise<unknown>;
  /** Waits for the text, and checks the layout and accessibility. */
  readonly inspect: (selector: string, expected: string | RegExp) => Promise<void>;
}

const timeoutMs = 240_000;

const workload = (name: string): string => `
{ apiVersion: v1, kind: Service, metadata: { name: ${name} }, spec: { selector: { app: ${name} }, ports: [{ port: 8080 }] } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers: [{ name: web, image: "lenj.local/web:1" }]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: NotIn, values: [node-3] }] }]
`;

export function insightTests(namespace: string, current: () => DashboardTest): void {
  it(
    "shows separate chains of writes for two Deployments that were created together",
    async () => {
      const { lab, browser, visit, inspect } = current();
      await lab.apply(["north", "south"].map(workload).join("---"), "-n", namespace);
      for (const [name, other] of [
        ["north", "south"],
        ["south", "north"],
      ] as const) {
        await visit("writes", `by=users&q=Deployment+${name}`);
        await browser.choose(".write-link", await browser.see("tbody", new RegExp(`^#\\d+(?=createDeployment ${name})`)));
        for (const step of [`create ReplicaSet ${name}`, `bind Pod ${name}`, "Running and Ready", `EndpointSlice ${name}`])
          await browser.see(".write-tree", step);
        expect(await browser.text(".write-tree")).not.toContain(other);
      }
      await browser.choose(".write-link", await browser.see(".write-tree", /#\d+(?= bind Pod)/));
      await inspect("[aria-label=Causes]", /create Deployment south.*create ReplicaSet south.*create Pod south/);
    },
    timeoutMs,
  );

  it(
    "shows the scheduler's recorded decision, and labels a recomputed one",
    async () => {
      const { browser, k, visit, inspect } = current();
      const [pod = "", node] = (
        await k("get", "pods", "-l", "app=north", "-o", "jsonpath={.items[0].metadata.name} {.items[0].spec.nodeName}")
      ).split(" ");
      await visit("scheduler", "q=north");
      await inspect(".attempts", new RegExp(`Recorded.*${node} (had|was chosen).*node-3 NodeAffinity.*TaintToleration ×3300300`));
      await browser.choose(".attempts h3 a", pod);
      await browser.choose("[role=tab]", "Scheduling");
      await browser.see(".object-detail", "Recorded");
      await browser.page.select(".object-detail select", "now");
      await browser.see(".object-detail", /Recomputed.*node-3 NodeAffinity.*Total\d+/);
      await browser.choose("[role=tab]", "Writes");
      await browser.see(".object-detail", `kube-scheduler: assigned to ${node}`);
    },
    timeoutMs,
  );

  it(
    "kills the store's leader, and shows the votes that elect the next",
    async () => {
      const { lab, browser, visit, inspect } = current();
      await visit("raft");
      const heading = "[aria-label=Members] h3";
      await browser.see(heading, "leads term");
      await browser.choose("button", "Kill the leader");
      const killed = await browser.see("[aria-label=Members] svg", /store-\d(?=down)/);
      const [leader, term] = (await browser.see(heading, new RegExp(`(?!${killed})store-\\d leads term \\d+`))).split(" leads term ");
      const votes = new RegExp(`${leader} elected.*Pre-vote: ${leader}.*Election: ${leader}.*· won.*granted.*granted`);
      await inspect(`[aria-label="Term ${term}"]`, votes);
      await lab.mustLenj("clear", "--all");
    },
    timeoutMs,
  );

  it(
    "refuses an experiment with a host command, stops one, and judges one",
    async () => {
      const { lab, browser, visit, inspect } = current();
      const load = "load: { requests: [{ service: north, port: 8080, perSecond: 5, timeout: 60s }] }";
      const run = async (text: string): Promise<void> => {
        await browser.evaluate(`document.querySelector(".experiment-file").open = true`);
        await browser.fillEditor(".experiment-file", `name: <img/src=x>\nnamespace: ${namespace}\n${load}\n${text}`);
        await browser.choose(".page-head button", "Run");
      };
      await visit("experiments");
      await browser.see(".yaml-text", "kill: store/leader");
      await run(`duration: 1s\nsetup: [{ run: [touch, ${lab.state}/touched] }]`);
      await browser.see("[role=alert]", /:5: .*runs a command on the host/);

      await run("duration: 10m\nfaults: [{ at: 0s, delay: scheduler-1, latency: 1ms }]");
      await browser.see(".experiment-run", /Running.*#1 delay scheduler-1/);
      await browser.page.waitForSelector(".lane canvas");
      expect(await lab.mustLenj("faults")).toContain("scheduler-1");
      await browser.choose(".page-head button", "Stop");
      await browser.see(".experiment-run", "Stopped");
      expect(await lab.mustLenj("faults")).not.toContain("scheduler-1");

      await run("duration: 1s\nexpect: { failedRequests: 0 }");
      await inspect(".experiment-run", /PASSED<img.*availability100%/);
      expect(await lab.mustLenj("experiment", "judge", await browser.text(".saved-run code"))).toContain("PASSED");
      const downloadPath = temporaryDirectory();
      await (await browser.page.createCDPSession()).send("Browser.setDownloadBehavior", { behavior: "allow", downloadPath });
      await browser.choose(".experiment-run button", "Download the report");
      await eventually("the report", () => existsSync(`${downloadPath}/report.html`));
      expect(readFileSync(`${downloadPath}/report.html`, "utf8")).toContain(": passed</title>");
      expect(existsSync(`${lab.state}/touched`)).toBe(false);
    },
    timeoutMs,
  );
}
