// Run against the installed package by packages/test/e2e/src/sdk-suites.ts, which provides the YAML files.
import { execFileSync } from "node:child_process";
import { type InjectedFault, type KubeObject, resources, useLab } from "@lenj/sdk";
import * as vitest from "vitest";

const { expect, test } = vitest;
const lab = useLab([], vitest);
const kubectl = (...args: string[]): string =>
  String(execFileSync("kubectl", [...args, "--kubeconfig", lab.kubeconfig, "-n", lab.client.namespace]));

test("apply matches kubectl", async () => {
  await lab.client.apply("manifests.yaml");
  const shown = ["-f=manifests.yaml", "-o=jsonpath={range .items[*]}{.kind}{.metadata.labels}{.spec}{.data}{end}"];
  const applied = kubectl("get", ...shown);
  expect(applied).toContain('"cpu":"50m"');
  expect(applied).toBe(kubectl("apply", "--server-side", "--force-conflicts", "--dry-run=server", ...shown));
});

test("writes", async () => {
  const services = lab.client.resource(resources.services);
  const web = await services.create({ metadata: { name: "web" }, spec: { ports: [{ name: "a", port: 80, targetPort: "http" }] } });
  web.metadata.labels = { tier: "a" };
  expect((await services.update(web)).spec?.ports?.[0]?.targetPort).toBe("http");
  await expect(services.update(web)).rejects.toMatchObject({ reason: "Conflict" });
  const relabel = "metadata: {name: web, labels: {tier: b}}";
  await expect(services.apply(relabel)).rejects.toThrow("conflict");
  expect((await services.apply(relabel, { force: true })).metadata.labels).toEqual({ tier: "b" });
  expect((await services.patch("web", "spec: {ports: [{name: b, port: 81}]}", { strategic: true })).spec?.ports).toHaveLength(2);
  expect((await services.patch("web", [{ op: "remove", path: "/spec/ports/0" }])).spec?.ports).toHaveLength(1);
  // @ts-expect-error: the compiler finds it too.
  await expect(services.create({ spec: { prots: [] } })).rejects.toThrow('unknown field "spec.prots"');
  await services.delete("web");
  await expect(services.wait("web", undefined, { timeoutMs: 200 })).rejects.toThrow('Waited 0.2 s for "web"');

  await lab.client.apply("widgets.yaml");
  const widgets = lab.client.custom<KubeObject & { status?: object }>("sdk.example.com/v1", "Widget");
  const widget = await widgets.create({ metadata: { name: "a" } });
  expect((await widgets.update({ ...widget, status: { size: 1 } }, { status: true })).status).toEqual({ size: 1 });
  await widgets.patch("a", "status: { size: 9007199254740993 }", { status: true });
  await widgets.update(await widgets.get("a"), { status: true });
  expect(kubectl("get", "widget/a", "-o=json")).toContain("9007199254740993");
});

test("exec", async () => {
  const pods = lab.client.resource(resources.pods);
  await pods.create({ metadata: { name: "web" }, spec: { containers: [{ name: "web", image: "lenj.local/web:1" }] } });
  await pods.wait("web", ({ status }) => status?.phase === "Running");
  const [pod] = await lab.selectPods({});
  const stdin = "€".repeat(100_000);
  expect(await lab.client.exec(pod, ["sh", "-c", "cat; echo no >&2; exit 3"], { stdin })).toEqual({
    stdout: stdin,
    stderr: "no\n",
    exitCode: 3,
  });
});

test("an informer resumes and relists", async () => {
  const client = await lab.client.asServiceAccount("default");
  vitest.onTestFinished(() => client.close());
  const [maps, own] = [lab.client.resource(resources.configMaps), client.resource(resources.configMaps)];
  const events: string[] = [];
  const put = (name: string, value = ""): Promise<unknown> => maps.apply({ metadata: { name, labels: { test: value } } });
  const breakWatch = (mode: string): Promise<InjectedFault> => lab.inject("broken-watch", "serviceaccount/default", { mode });
  const next = (): Promise<string[]> => vitest.vi.waitUntil(() => events.length >= 2 && events.splice(0).sort(), 120_000);

  await expect(own.informer()).rejects.toThrow("forbidden");
  kubectl("create", "rolebinding", "a", "--clusterrole=admin", `--serviceaccount=${client.namespace}:default`);
  await put("a");
  await maps.get("a"); // The api-server has now seen the binding too.
  const informer = await own.informer((event, { metadata }) => events.push(`${event} ${metadata.name}`), { labelSelector: "test" });
  await put("b");
  expect(await next()).toEqual(["ADDED a", "ADDED b"]);

  // Only an informer that resumes sees an object that has come and gone.
  const stall = await breakWatch("stall");
  await put("ghost");
  await maps.delete("ghost");
  await (await breakWatch("drop")).clear();
  await stall.clear();
  expect(await next()).toEqual(["ADDED ghost", "DELETED ghost"]);

  await breakWatch("stall");
  await put("b", "changed");
  await put("ghost");
  await maps.delete("ghost");
  await maps.delete("a");
  await breakWatch("expire");
  expect(await next()).toEqual(["DELETED a", "MODIFIED b"]);
  expect(informer.list()).toEqual([informer.get(client.namespace, "b")]);
});
