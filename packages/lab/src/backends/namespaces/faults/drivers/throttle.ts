// Processes whom the api-server answers "too many requests" on purpose, by a flow of their own that has no seat.
//
// Owns:  these flows. They are objects of the cluster, which outlive the lab's processes: `clear` removes those of another start.
import { KeyedLock } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject } from "@lenj/client";
import { PartialChangeError } from "../../../fault-keeper.js";

const group = "flowcontrol.apiserver.k8s.io";
const schemas: GroupVersionResource = { group, version: "v1", resource: "flowschemas" };
const levels: GroupVersionResource = { group, version: "v1", resource: "prioritylevelconfigurations" };
const deleteTimeoutMs = 10_000;
const label = "lenj.dev/fault";

/** Whom a process is to the api-server. Undefined: it asks nothing of it. */
function subjectsOf(process: string): object[] | undefined {
  const user = (name: string): object => ({ kind: "User", user: { name } });
  const kubelet = /^([a-z0-9-]+-\d+)\/kubelet$/.exec(process)?.[1];
  if (kubelet !== undefined) return [user(`system:node:${kubelet}`)];
  if (/^scheduler-\d+$/.test(process)) return [user("system:kube-scheduler")];
  // Each controller has a service account of its own.
  if (/^controller-manager-\d+$/.test(process))
    return [user("system:kube-controller-manager"), { kind: "Group", group: { name: "system:serviceaccounts:kube-system" } }];
  return undefined;
}

export class Refusals {
  readonly #refused = new Set<string>();
  readonly #lock = new KeyedLock();

  constructor(readonly client: ApiClient) {}

  /** Who is refused. */
  list(): [string, string][] {
    return [...this.#refused].map((process) => [process, said]);
  }

  /** Throws PartialChangeError if it failed after it may have created an object. */
  async refuse(process: string): Promise<string> {
    const subjects = subjectsOf(process);
    if (subjects === undefined)
      throw new Error(`Cannot refuse ${JSON.stringify(process)}: must be the scheduler, the controller-manager or a node's kubelet`);
    return await this.#lock.run(process, async () => {
      await this.#remove(nameOf(process));
      this.#refused.delete(process);
      try {
        await this.#create(nameOf(process), subjects);
      } catch (error) {
        throw new PartialChangeError({ subject: process, text: "was only partly throttled", undo: () => this.#rollBack(process) }, error);
      }
      this.#refused.add(process);
      return said;
    });
  }

  accept(process: string): Promise<string> {
    return this.#lock.run(process, async () => {
      await this.#remove(nameOf(process));
      this.#refused.delete(process);
      return "is answered by the api-server again";
    });
  }

  async clear(): Promise<void> {
    for (const resource of [schemas, levels]) {
      const { items } = await this.client.list<KubeObject>(resource, { labelSelector: label });
      for (const { metadata } of items) await this.#remove(metadata?.name ?? "");
    }
  }

  /** Leaves the objects alone if a later `refuse` has succeeded meanwhile. */
  #rollBack(process: string): Promise<string> {
    return this.#lock.run(process, async () => {
      if (!this.#refused.has(process)) await this.#remove(nameOf(process));
      return "has no objects left from a failed `lenj refuse`";
    });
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
      await this.client.delete(resource, { name }, { signal: AbortSignal.timeout(deleteTimeoutMs) }).catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
      });
  }
}

const said = "is refused by the api-server";
const nameOf = (process: string): string => `lenj-refuses-${process.replaceAll("/", "-")}`;
