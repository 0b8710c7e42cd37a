// The dashboard of a real lab in Chromium. kubectl and `lenj` confirm what the page did, and axe-core checks each view.
import { faultTypes } from "@lenj/faults";
import { Browser } from "./browser.js";
import { type Dashboard, startDashboard } from "./dashboard.js";
import { insightTests } from "./dashboard-insight.js";
import { describeLab, eventually, Lab } from "./lab.js";

const namespace = "dashboard";
const markup = "<img/src=x>";
const timeoutMs = 240_000;

const manifests = `
{ apiVersion: v1, kind: Service, metadata: { name: example }, spec: { selector: { app: example }, ports: [{ port: 8080 }] } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings }, data: { color: red, size: small, note: "${markup}" } }
---
{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } } }
---
{ apiVersion: v1, kind: Pod, metadata: { name: mislabelled }, spec: { containers: [{ name: a, image: "${markup}" }] } }
---
apiVersion: v1
kind: Pod
metadata: { name: talker }
spec:
  containers: [{ name: a, image: "lenj.local/web:1" }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: gauges.dashboard.example.com }
spec:
  group: dashboard.example.com
  scope: Namespaced
  names: { kind: Gauge, plural: gauges }
  versions:
    - name: v1
      served: true
      storage: true
      additionalPrinterColumns: [{ name: Unit, type: string, jsonPath: .spec.unit }]
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
`;

describeLab("the dashboard", () => {
  let lab: Lab;
  let dashboard: Dashboard;
  let browser: Browser;
  const k = (...args: string[]): Promise<string> => lab.must(["-n", namespace, ...args]);
  const visit = (view: string, params = ""): Promise<unknown> =>
    browser.evaluate(`location.hash = "#/${view}?ns=${namespace}&${params}"; dispatchEvent(new Event("hashchange"))`);
  const gone = (selector: string, text: string): Promise<boolean> =>
    eventually(`no "${text}"`, async () => !(await browser.text(selector)).includes(text));
  /** Waits for the text, and then checks the page in both colour schemes: wide in one, and narrow in the other. */
  const inspect = async (selector: string, expected: string | RegExp): Promise<void> => {
    await browser.see(selector, expected);
    for (const [width, scheme] of [
      [420, "light"],
      [1440, "dark"],
    ] as const) {
      await browser.page.setViewport({ width, height: 800 });
      await browser.prefer(scheme);
      await browser.page.waitForSelector(`html[data-theme=${scheme}]`);
      const overflows =
        "[...document.querySelectorAll('html, .page, .table, .tab-panel, .stage-frame')].some((one) => one.scrollWidth > one.clientWidth)";
      await eventually(`no horizontal scrolling at ${width} px`, async () => !(await browser.evaluate(overflows)));
      expect(await browser.accessibilityViolations()).toEqual([]);
    }
    expect(await browser.page.$("img")).toBeNull();
  };
  const edit = async (from: string, to: string): Promise<void> => {
    // The editor renders only the lines near its viewport, so the text is found in its state.
    const select = `{ const view = document.querySelector(".cm-content")?.cmTile.root.view, at = view?.state.doc.toString().lastIndexOf("${from}");
      if (at >= 0) { view.focus(); view.dispatch({ selection: { anchor: at, head: at + ${from.length} }, scrollIntoView: true }); } at >= 0 }`;
    await eventually(`"${from}" in the editor`, () => browser.evaluate<boolean>(select));
    await browser.page.keyboard.type(to);
  };

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.apply(manifests, "-n", await lab.namespace(namespace));
    dashboard = await startDashboard(lab.state);
    browser = await Browser.open(dashboard.address, { size: [1440, 800] });
  }, 300_000);

  afterAll(async () => {
    await browser?.close();
    await dashboard?.close();
    await lab.lenj("clear", "--all");
    await lab.kubectl([
      "delete",
      `namespace/${namespace}`,
      "crd/gauges.dashboard.example.com",
      "pod/hello-pod",
      "--wait=false",
      "--ignore-not-found",
    ]);
  }, 120_000);

  it(
    "pauses and resumes a store member by keyboard",
    async () => {
      await inspect(".store[data-leads]", /leader.*term \d+ · entry \d+/);
      await browser.see(".wires", /B\/s/);
      for (const key of ["ArrowDown", "Enter", "3"] as const) await browser.press(key);
      await browser.see("#health", "store-1 is paused");
      await browser.see("#story", "store-1 paused");
      await browser.see("#panel .action code", "lenj resume store-1");
      await browser.press("1");
      await browser.see("#story", "store-1 resumed");
      await browser.see(".stores", /^(store-\d (leader|follower)term \d+ · entry \d+){3}$/);
    },
    timeoutMs,
  );

  it(
    "follows a write and a pod",
    async () => {
      await browser.press("Escape");
      await browser.choose(".action", "Follow a write");
      await browser.see(".life", /resourceVersion \d+/);
      await browser.choose(".action", "Follow a pod");
      await browser.see(".life [data-done]", "Ready: its Services");
      const node = await lab.must(["get", "pod", "hello-pod", "-o", "jsonpath={.spec.nodeName}"]);
      await browser.see(".life", `the scheduler chose ${node}`);
      await browser.choose(".host-head", await k("get", "pod", "mislabelled", "-o", "jsonpath={.spec.nodeName}"));
      await browser.choose("#panel .pod-name", "mislabelled");
      await browser.see("#panel .notice", markup);
    },
    timeoutMs,
  );

  it(
    "reports a failing pod, explains it and deletes it",
    async () => {
      await visit("events", "q=mislabelled");
      await inspect("tbody", markup);
      await visit("health", `object=Pod/${namespace}/mislabelled&tab=why`);
      await browser.see(".findings", "Pod mislabelled: InvalidImageName");
      await browser.page.waitForSelector("#health[data-tone=bad]");
      await inspect(".why", markup);
      await browser.choose("[role=tab]", "Events");
      await browser.see("[role=tabpanel]", markup);
      await browser.choose(".object-detail button", "Delete");
      await browser.choose("dialog button", "Delete");
      await browser.see(".object-detail", "This object was deleted");
      await gone(".findings", "mislabelled");
      expect(await k("get", "pods")).not.toContain("mislabelled");
    },
    timeoutMs,
  );

  it(
    "creates and scales a Deployment, and shows its revisions and endpoints",
    async () => {
      await visit("workloads", "unknown=kept");
      await browser.choose("header button", "Create");
      await edit("replicas: 3", "replica: 1");
      await browser.choose("dialog button", "Create");
      await inspect("dialog [role=alert]", /line 1: .*unknown field "spec.replica"/);
      await edit("replica:", "replicas:");
      await browser.choose("dialog button", "Create");
      await browser.choose(".object-detail button", "Scale");
      await browser.fill("dialog input", "2");
      await browser.press("Enter");
      await browser.see(".object-detail", "2/2 ready");
      expect(await k("get", "deployment", "example", "-o", "jsonpath={.status.readyReplicas}")).toBe("2");
      await browser.choose("[role=tab]", "YAML");
      await edit("web:1", "web:missing");
      await browser.choose("button", "Apply");
      await browser.choose("[role=tab]", "Summary");
      await inspect(
        ".view .tree-name",
        /Deployment example +ReplicaSet \S+ rev 2 Pod \S+ rev 2 ReplicaSet \S+ rev 1 · old( Pod \S+ rev 1 · old){2}/,
      );
      await browser.press("Escape");
      await browser.press("/");
      await browser.page.keyboard.type("talk");
      await browser.see(".tree-name", /^Pod talker $/);
      await browser.choose(".sidebar a", "Services");
      await inspect("tbody", "Service example2/3 ready");
      for (const address of (await k("get", "pods", "-l", "app=example", "-o", "jsonpath={..podIP}")).split(" "))
        await browser.see("tbody", address);
      expect(await browser.text("tbody")).not.toContain("kube-dns");
      expect(await browser.evaluate("location.search + location.hash")).toBe(`#/services?ns=${namespace}&unknown=kept`);
    },
    timeoutMs,
  );

  it(
    "keeps an edit through navigation and a conflict, and keeps the other client's changes",
    async () => {
      const stored = (): Promise<string> => k("get", "configmap", "settings", "-o", "jsonpath={.data.color} {.data.size}");
      await visit("configuration");
      await browser.choose("tbody a", "settings");
      await browser.choose("[role=tab]", "YAML");
      await edit("color: red", "color: green");
      await k("patch", "configmap", "settings", "-p", '{"data":{"color":"blue","size":"large"}}');
      await visit("nodes");
      await inspect("tbody", /node-1Ready\d+ of 110/);
      await browser.evaluate("history.back()");
      await browser.choose("button", "Apply");
      await inspect(".object-detail .notice", "another client changed data.color while");
      expect(await stored()).toBe("blue large");
      await browser.choose("button", "Overwrite");
      await browser.see(".yaml-text", /color: green.*size: large/s);
      expect(await stored()).toBe("green large");
    },
    timeoutMs,
  );

  it(
    "lists custom resources with their columns, and any other kind",
    async () => {
      await visit("custom", "kind=Gauge.dashboard.example.com");
      await browser.see(".empty", "There is no Gauge");
      const conditions = [null, { type: "Ready", status: "False", message: markup }];
      const gauge = {
        apiVersion: "dashboard.example.com/v1",
        kind: "Gauge",
        metadata: { name: "speed" },
        spec: { unit: "knots" },
        status: { conditions },
      };
      await lab.apply(JSON.stringify(gauge), "-n", namespace);
      await browser.see("table", /Unit.*speed.*knots/);
      await browser.choose("tbody a", "speed");
      await browser.see(".object-detail", "spec.unitknots");
      await browser.choose("[role=tab]", "Why");
      await inspect(".why", `Ready is False: ${markup}`);
      await visit("resources", "kind=ClusterRole.rbac.authorization.k8s.io&q=cluster-adm");
      await inspect("tbody a", /^cluster-admin$/);
    },
    timeoutMs,
  );

  it(
    "leads from a volume to its pod, with a terminal and a log that follows",
    async () => {
      await visit("volumes");
      await browser.see("tbody", /data.*Bound.*talker/);
      await browser.choose("tbody a", "talker");
      await browser.choose("[role=tab]", "Logs");
      await browser.see("[role=log]", "Listening on 8080");
      await k("exec", "talker", "--", "sh", "-c", `echo '${markup}' > /proc/1/fd/1`);
      await inspect("[role=log]", markup);
      await browser.choose("[role=tab]", "Terminal");
      await browser.choose("button", "Connect");
      await browser.see(".xterm-rows", /^[#$]/);
      await browser.page.keyboard.type("echo $HOSTNAME-$((6*7)); exit 3\n");
      await inspect(".xterm-rows", /talker-42.*Exited.with.code.3/);
    },
    timeoutMs,
  );

  it(
    "injects the same fault as the command that it shows, and clears it",
    async () => {
      await visit("faults", "fault=delay");
      await browser.see("select[name=target]", "talker");
      await browser.fill("select[name=target]", `pod/${namespace}/talker`);
      for (const [name, value] of Object.entries({ latency: "soon", direction: "out", for: "10m" }))
        await browser.fill(`[name=${name}]`, value);
      await browser.choose("button", "Inject");
      await browser.see("[role=alert]", "latency must be a duration");
      await browser.fill("[name=latency]", "20ms");
      const command = (await browser.text(".command-line")).split(" ").slice(1);
      for (const inject of [() => browser.choose("button", "Inject"), () => lab.mustLenj(...command)]) {
        await inject();
        await browser.see(".findings", "talker has 20 ms of network delay (outgoing packets only) · for 10 min");
        await browser.choose(".findings button", "Clear");
        await gone(".findings:not(.ended)", "talker");
        await browser.see(".ended", /talker for [^:]+: it was cleared · hit \d+ packet/);
      }
      expect(await lab.mustLenj("faults")).not.toContain("talker");
      const types = (await browser.text(".fault-picker nav a")).split(" ");
      expect(types).toEqual(faultTypes);
      for (const type of types) {
        await browser.choose(".fault-picker nav a", type);
        await browser.see(".command-line", `lenj ${type} `);
      }
      await inspect("select[name=target]", `serviceaccount/${namespace}/default`);
    },
    timeoutMs,
  );

  insightTests(namespace, () => ({ lab, browser, k, visit, inspect }));

  it(
    "had no errors or blocked requests, survives a reload, and reports a lost connection",
    async () => {
      await visit("nodes");
      await browser.page.reload();
      await browser.see("tbody", "node-1");
      expect(browser.errors).toEqual([]);
      await dashboard.close();
      await browser.see("#health", /^Connection lost$/);
    },
    timeoutMs,
  );
}, ["chromium"]);
