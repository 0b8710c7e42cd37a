// What `lenj status`, `lenj why` and the log say about a controller that keeps failing, on a virtual lab.
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import { formatFailingReconciles, problemsOf, readStatusWithReconciles } from "@lenj/lab";
import { formatWhy } from "@lenj/lab-commands/why";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { startVirtualLab } from "@lenj/virtual-lab/virtual-lab";

jest.setTimeout(120_000);
let lab: VirtualLab;
beforeAll(async () => {
  lab = await startVirtualLab({ seed: 1, nodes: 1 });
});
afterAll(() => lab.close());

const advance = (ms: number): Promise<void> => lab.runUntil(lab.clock.monotonicMs() + ms);
const create = (resource: GroupVersionResource, object: object): Promise<unknown> =>
  lab.finish(lab.user.client.create(resource, object as KubeObject));
const logged = (message: string): unknown[] =>
  lab
    .logs("controller-manager-1")
    .map((line) => JSON.parse(line) as Record<string, string>)
    .flatMap((line) => (line["message"] === message ? [`${line["level"]} ${line["controller"]}`] : []))
    .sort();

function deploy(namespace: string): Promise<unknown> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "lenj.local/web:1" }] } };
  return create(resources.deployments, { metadata: { namespace, name: "web" }, spec: { selector: { matchLabels: labels }, template } });
}

async function inspect(namespace: string): Promise<{ shown: string; problems: string[]; why: string }> {
  const status = await readStatusWithReconciles(lab.observer.lab);
  const sources = { ...lab.user, status, readLog: () => "" };
  const why = await lab.finish(formatWhy(sources, "deployment/web", namespace, new AbortController().signal));
  return { shown: formatFailingReconciles(status).join(""), problems: problemsOf(status), why };
}

it("a controller that can write nothing makes the lab unhealthy, and explains what depends on it, until it recovers", async () => {
  await advance(60_000);
  expect([(await readStatusWithReconciles(lab.observer.lab)).failingReconciles, logged("Reconcile keeps failing")]).toEqual([[], []]);
  const target = "serviceaccount/kube-system/service-account-controller";
  await lab.finish(lab.user.lab.inject({ type: "api-error", target }, { durationMs: 30_000 }));
  await create(resources.namespaces, { metadata: { name: "shop" } });
  await deploy("shop");
  await advance(28_000);
  const during = await inspect("shop");
  const failure =
    /the serviceaccount controller has failed to reconcile namespace shop for \d+s \(next attempt in \d+s\): .*injected fault/;
  expect(during.shown).toMatch(failure);
  expect(during.why).toMatch(failure);
  expect(during.why).toMatch(
    /\n {4}- the replicaset controller has failed to reconcile replicaset shop\/web-.*serviceaccount "default" not found/,
  );
  expect(during.problems).toEqual(["the serviceaccount controller keeps failing [controller-failing]"]);
  await advance(200_000);
  expect(await inspect("shop")).toEqual({ shown: "", problems: [], why: "deployment web: 1 of 1 pods are up to date, 1 available\n" });
  expect(logged("Reconcile keeps failing")).toEqual(["error serviceaccount", "warn replicaset"]);
  expect(logged("Reconcile recovered")).toEqual(["info replicaset", "info serviceaccount"]);
});

it("a refusal by a quota is shown, and leaves the lab healthy", async () => {
  await create(resources.resourceQuotas, { metadata: { namespace: "default", name: "none" }, spec: { hard: { pods: "0" } } });
  await deploy("default");
  await advance(30_000);
  const { shown, problems, why } = await inspect("default");
  for (const text of [shown, why]) expect(text).toMatch(/the replicaset controller has failed .*exceeded quota/);
  expect(problems).toEqual([]);
});
