// Runs one scenario in virtual time, with RBAC enforced and at most one kind of fault, and records what came of it.
import { delay } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, intercept, isWrite, qualifiedResource, resources } from "@lenj/client";
import type { Notary } from "../../controller-context.js";
import { controllerRegistry } from "../../controller-registry.js";
import { fakeVolumes } from "../../fake-volumes.js";
import { startTestCluster } from "../test-cluster.js";
import type { WriteFault } from "./faults.js";
import { normalize } from "./normalize.js";
import { pem, type Scenario } from "./scenario.js";

export interface Write {
  readonly verb: string;
  readonly resource: GroupVersionResource;
  readonly subresource: string | undefined;
}

export interface Run {
  /** The writes of the controller's account in each step and after the later change, without Events. */
  readonly writes: readonly (readonly Write[])[];
  /** How many writes the fault began at. */
  readonly strikes: number;
  /** After each step and the later change: the objects of the written resources, and how many were created so far. */
  readonly states: readonly object[];
  /** What was still reported as failing at the end of a step. */
  readonly failing: readonly string[];
}

export interface Injection {
  readonly fault: WriteFault;
  /** The position of the write that it strikes in each step. The steps are independent, because each ends as it does without a fault. */
  readonly at: number;
}

const defaultStepMs = 100_000;
/** How often the other components act within a step. */
const rounds = 20;
const notary: Notary = {
  read: async () => ({
    commonName: "system:node:n1",
    organizations: ["system:nodes"],
    dnsNames: [],
    ipAddresses: [],
    emailAddresses: [],
    uris: [],
  }),
  sign: async () => pem("CERTIFICATE"),
};

const entryOf = (alias: string): (typeof controllerRegistry)[number] => {
  const entry = controllerRegistry.find((one) => one.alias === alias);
  if (entry === undefined) throw new Error(`No controller ${alias} is registered`);
  return entry;
};

export async function runScenario(alias: string, scenario: Scenario, injection?: Injection): Promise<Run> {
  const { steps, later, others, stepMs = defaultStepMs, beside = [], config = {}, discover } = scenario;
  const { account } = entryOf(alias);
  const target = account === undefined ? "system:kube-controller-manager" : `system:serviceaccount:kube-system:${account}`;
  const writes: Write[][] = [];
  let strikes = 0;
  const created: Record<string, number> = {};
  let struckMs = Number.NEGATIVE_INFINITY;
  const cluster = await startTestCluster({
    config,
    ...(discover !== undefined && { discover }),
    controllers: [alias, ...beside].map((name) => entryOf(name).create),
    volumeFolders: fakeVolumes("/volumes"),
    localPaths: { create: async () => {}, remove: async () => {} },
    notary,
    between: (client: ApiClient, clock, user) =>
      intercept(client, {
        unary(request) {
          const { verb, resource, subresource } = request;
          if (user !== target || resource.resource === "events") return request.send(client);
          const send = async () => {
            const response = await request.send(client);
            if (verb === "create" && !isReview(resource)) created[resource.resource] = (created[resource.resource] ?? 0) + 1;
            return response;
          };
          const position = isWrite(request) ? (writes.at(-1)?.push({ verb, resource, subresource }) ?? 0) - 1 : undefined;
          if (injection === undefined || writes.length > steps.length) return send();
          const { fault, at } = injection;
          if (position === at) {
            struckMs = clock.monotonicMs();
            strikes += 1;
          }
          return position === at || clock.monotonicMs() < struckMs + (fault.lastsMs ?? 0) ? fault.strike(send, clock, request) : send();
        },
        async *watch(request) {
          for await (const event of request.send(client)) {
            const heldMs = struckMs + (injection?.fault.stallsMs ?? 0) - clock.monotonicMs();
            if (heldMs > 0) await delay(clock, heldMs, request.options?.signal);
            yield event;
          }
        },
      }),
  });
  const states: object[] = [];
  const failing: string[] = [];
  try {
    for (const step of [...steps, later]) {
      writes.push([]);
      await step(cluster.client);
      if (others === undefined) await cluster.pass(stepMs);
      else
        for (let round = 0; round < rounds; round += 1) {
          await cluster.pass(stepMs / rounds);
          await others(cluster.client);
        }
      await cluster.pass();
      const written = new Map(
        writes
          .flat()
          .filter(({ resource }) => !isReview(resource))
          .map(({ resource }) => [qualifiedResource(resource), resource]),
      );
      const objects = [...written].map(([name, resource]) => [name, normalize(cluster.client.objects(resource))]);
      states.push({ objects: Object.fromEntries(objects), created: { ...created } });
      failing.push(...cluster.controllers.flatMap((controller) => controller.failing?.() ?? []).map(({ error }) => error));
    }
  } finally {
    // It rejects if RBAC refused a request.
    await cluster.close();
  }
  return { writes, strikes, states, failing };
}

const isReview = ({ resource }: GroupVersionResource): boolean => resource === resources.subjectAccessReviews.resource;
