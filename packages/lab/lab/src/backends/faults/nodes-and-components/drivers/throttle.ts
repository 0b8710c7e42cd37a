// Throttles a component with a FlowSchema whose priority level has no seats.
//
// Owns:  these objects. The store keeps them through a crash and in snapshots, so each start of a lab calls `clear`.

import { ignoring, pollUntil, SystemClock } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject } from "@lenj/client";
import { PartialChangeError } from "../../../backend.js";
import { subjectsOf } from "../throttled-users.js";

const group = "flowcontrol.apiserver.k8s.io";
const schemas: GroupVersionResource = { group, version: "v1", resource: "flowschemas" };
const levels: GroupVersionResource = { group, version: "v1", resource: "prioritylevelconfigurations" };
const deleteTimeoutMs = 10_000;
const retryMs = 250;
const label = "lenj.dev/fault";

export class Throttles {
  constructor(readonly client: ApiClient) {}

  /** Throws PartialChangeError if it failed after it may have created an object. */
  async add(process: string): Promise<void> {
    await this.remove(process);
    await this.#create(throttleNameOf(process), subjectsOf(process) ?? []).catch((error: unknown) => {
      throw new PartialChangeError(error);
    });
  }

  remove(process: string): Promise<void> {
    return this.#remove(throttleNameOf(process));
  }

  /** Retries until the api-server responds. It cannot wait for the lab to be ready: with a throttled kubelet, that never happens. */
  async clear(signal: AbortSignal): Promise<void> {
    await pollUntil(
      () =>
        this.#removeAll(signal).then(
          () => true,
          () => false,
        ),
      { clock: new SystemClock(), signal, intervalMs: retryMs },
    );
  }

  async #removeAll(signal: AbortSignal): Promise<void> {
    for (const resource of [schemas, levels]) {
      const { items } = await this.client.list<KubeObject>(resource, { labelSelector: label, signal });
      for (const { metadata } of items) await this.#remove(metadata?.name ?? "");
    }
  }

  async #create(name: string, subjects: readonly object[]): Promise<void> {
    const metadata = { name, labels: { [label]: "refuse" } };
    const everything = { verbs: ["*"], apiGroups: ["*"], resources: ["*"], clusterScope: true, namespaces: ["*"] };
    await this.client.create<KubeObject>(levels, {
      apiVersion: `${group}/v1`,
      kind: "PriorityLevelConfiguration",
      metadata,
      spec: {
        type: "Limited",
        limited: { nominalConcurrencyShares: 0, lendablePercent: 0, borrowingLimitPercent: 0, limitResponse: { type: "Reject" } },
      },
    } as KubeObject);
    await this.client.create<KubeObject>(schemas, {
      apiVersion: `${group}/v1`,
      kind: "FlowSchema",
      metadata,
      spec: { matchingPrecedence: 2, priorityLevelConfiguration: { name }, rules: [{ subjects, resourceRules: [everything] }] },
    } as KubeObject);
  }

  async #remove(name: string): Promise<void> {
    for (const resource of [schemas, levels])
      await this.client.delete(resource, { name }, { signal: AbortSignal.timeout(deleteTimeoutMs) }).catch(ignoring(isNotFound));
  }
}

/** Of the FlowSchema and its priority level. */
export const throttleNameOf = (process: string): string => `lenj-refuses-${process.replaceAll("/", "-")}`;
