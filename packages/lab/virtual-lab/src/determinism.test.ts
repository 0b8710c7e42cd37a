import { delay } from "@lenj/base";
import { resources } from "@lenj/client";
import { applyWeb, eventsOf, podsOf, post, send } from "./testing/lab-helpers.js";
import type { VirtualLab } from "./types.js";
import { startVirtualLab } from "./virtual-lab.js";

const endMs = 9_000;
jest.setTimeout(120_000);

async function incident(lab: VirtualLab): Promise<string> {
  await applyWeb(lab, 1);
  await delay(lab.clock, 2_000);
  await lab.user.lab.inject({ type: "loss", target: "node-2", lossPercent: 10 }, { durationMs: 2_000 });
  await applyWeb(lab, 2);
  await lab.user.lab.inject({ type: "kill", target: "store-1" }, { durationMs: 1_000 });
  await delay(lab.clock, 3_000);
  return await send(lab.user.transport, "/apis/metrics.k8s.io/v1beta1/nodes");
}

async function outcomeOf(drive: (lab: VirtualLab) => Promise<void>): Promise<object> {
  const lab = await startVirtualLab({ seed: 7 });
  const output = incident(lab);
  await drive(lab);
  const outcome = { hash: lab.traceHash(), steps: lab.steps, output: await lab.finish(output, 0), events: await eventsOf(lab) };
  await lab.close();
  return outcome;
}

let reference: object;
beforeAll(async () => {
  reference = await outcomeOf((lab) => lab.runUntil(endMs));
});

it("gives the same trace however a run is divided, beside another lab", async () => {
  const other = await startVirtualLab({ seed: 8 });
  const sliced = outcomeOf(async (lab) => {
    for (let slice = 0; lab.clock.monotonicMs() < endMs; slice++) {
      const lastStep = lab.steps + (slice % 40);
      await lab.runUntil(Math.min(endMs, lab.clock.monotonicMs() + 33.3), () => lab.steps >= lastStep);
      if (slice % 3 === 0) lab.skipTo(endMs);
    }
    await lab.runUntil(endMs);
  });
  await Promise.all([incident(other), other.runUntil(endMs)]);
  expect(await sliced).toEqual(reference);
  expect(reference).not.toMatchObject({ hash: other.traceHash() });
  await other.close();
});

it("gives the same trace while it is observed, also during a run", async () => {
  const seen: string[] = [];
  const observe = async (lab: VirtualLab): Promise<void> => {
    const { transport, lab: api } = lab.observer;
    await Promise.all([api.status(), api.capabilities(), api.flows(), api.readJournal("apiserver-1", "")]);
    for (const { metadata } of await podsOf(lab)) seen.push(await send(transport, `/api/v1/namespaces/default/pods/${metadata?.name}/log`));
    const spec = { user: "nobody", resourceAttributes: { verb: "get", resource: "pods" } };
    seen.push(
      await send(transport, "/apis/metrics.k8s.io/v1beta1/nodes"),
      await send(transport, "/api/v1/pods", { headers: { accept: "application/json;as=Table;v=v1;g=meta.k8s.io" } }),
      await post(transport, "/apis/authorization.k8s.io/v1/subjectaccessreviews", { spec }),
    );
  };
  const observed = await outcomeOf(async (lab) => {
    const watch = async (): Promise<void> => {
      for await (const { type } of lab.observer.client.watch(resources.pods, { timeoutSeconds: 7 })) {
        seen.push(type);
        await observe(lab);
      }
    };
    await observe(lab);
    await Promise.all([watch(), lab.runUntil(endMs)]);
  });
  expect(observed).toEqual(reference);
  for (const part of [/MODIFIED/, /^200 .*listening/im, /NodeMetricsList/, /"Table"/, /"allowed":false/])
    expect(seen.join("\n")).toMatch(part);
});

it("covers stored bytes", async () => {
  const runs: { steps: number; hash: string }[] = [];
  for (const byte of [1, 2]) {
    const lab = await startVirtualLab({ seed: 7, nodes: 1 });
    await lab.finish(lab.user.etcd().put({ key: Buffer.from("a"), value: Buffer.from([byte]) }));
    runs.push({ steps: lab.steps, hash: lab.traceHash() });
    await lab.close();
  }
  expect(runs[0]?.steps).toBe(runs[1]?.steps);
  expect(runs[0]?.hash).not.toBe(runs[1]?.hash);
});
