// Written for commit aaeec7b7, with its published entries and with entries whose code has moved since.
import { ManualClock } from "@lenj/base/testing";
import { importBundled, programOf } from "@lenj/base/programs";
import { type ApiClient, resources } from "@lenj/client";
import { FakeApiClient } from "@lenj/client/testing";
import { type Cluster, startCluster } from "@lenj/cluster";
import { Call, Delivery, VirtualProcess } from "@lenj/cluster/simulation";
import { limitHeapGrowth, optimiseLate } from "@lenj/component-base";
import { type Client, connect, type Lab, startLab } from "@lenj/sdk";
import { checkLinearizability, type Operation } from "@lenj/simulator";

export const open = (): [Promise<Client>, Promise<Lab>] => [connect(), startLab()];
export const faked: ApiClient = new FakeApiClient();
export const onItsOwn = (): void[] => [limitHeapGrowth(), optimiseLate()];
export const store: Promise<string> = importBundled("base/dist/index.js", async () => programOf("store"));

const cluster: Cluster = await startCluster({ nodes: 1 });
await cluster.inject({ type: "kill", target: "scheduler-1" });
const { items } = await cluster.client.list(resources.nodes);
await cluster.close();

const clock = new ManualClock();
const host = new VirtualProcess({ nowMs: 0, after: (delayMs: number, run: () => void) => clock.after(delayMs, run) });
export const links = [new Call<number>(host, () => 1, undefined), new Delivery<string>(host, () => undefined)];

const put: Operation = { id: 1, client: 1, key: "a", kind: "put", value: 1, calledAt: 0, returnedAt: 1, tookEffect: true };
const stale: Operation = { id: 2, client: 1, key: "a", kind: "get", calledAt: 2, returnedAt: 3, tookEffect: false };
console.log(items.length, checkLinearizability([put]).verdict, checkLinearizability([put, stale]).verdict);
