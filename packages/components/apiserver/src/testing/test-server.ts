// An api-server for tests of its clients: the real one on a store in memory, with faults on the way to it.
//
// T1. What tests seed is there as if it had been made long ago: with its status, and whether or not it would be accepted today.
// T2. The tester may do everything; others have the rights that the policy of a new cluster gives them.
// T3. There is no admission: no namespace has to exist, and nothing is added but defaults.
import { builtinResources } from "@lenj/api";
import { cloneJSON, generateUID, type KubernetesObject } from "@lenj/apimachinery";
import { type Clock, type Logger, SeededRandom } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { type ApiClient, apiVersionOf, type GroupVersionResource, type KubeObject } from "@lenj/client";
import { FaultyClient, type FaultyClientOptions } from "@lenj/client/testing";
import type { AuthorizationResult, Authorizer } from "../auth/ports.js";
import { createInProcessClient, type InProcessUser } from "../in-process-client.js";
import type { ServedResource } from "../resources/served-resources.js";
import { policyAuthorizer } from "./policy-authorizer.js";
import { startTestAssembly, type TestAssembly } from "./test-assembly.js";

export interface TestServerOptions extends Pick<FaultyClientOptions, "onCall"> {
  readonly clock?: ManualClock;
  readonly logger?: Logger;
}

export class TestServer extends FaultyClient {
  readonly #test: TestAssembly;
  readonly #random = new SeededRandom(3);

  private constructor(
    test: TestAssembly,
    /** What users asked for and have no right to, in words. */
    readonly refusals: readonly string[],
    options: FaultyClientOptions,
  ) {
    super(createInProcessClient(test, { name: "tester", groups: ["system:masters"] }), options);
    this.#test = test;
  }

  static async start({ clock = new ManualClock(), onCall, logger }: TestServerOptions = {}): Promise<TestServer> {
    const refusals: string[] = [];
    const authorizer: Authorizer = {
      authorize: (asked, signal) => {
        const answer = policyAuthorizer().authorize(asked, signal) as AuthorizationResult;
        const { user, verb, apiGroup, resource, subresource, name } = asked;
        const what = [`${resource}.${apiGroup}`, subresource, name].filter((part) => part !== "").join("/");
        if (answer.decision !== "allow") refusals.push(`${user.username} may not ${verb} ${what}`);
        return answer;
      },
    };
    const test = await startTestAssembly({ declarations: builtinResources, clock, authorizer, ...(logger !== undefined && { logger }) });
    return new TestServer(test, refusals, { clock, ...(onCall !== undefined && { onCall }) });
  }

  /** T2. Its calls are recorded, and meet the same faults, as those of the tester. */
  clientOf(user: InProcessUser): ApiClient {
    return this.alongside(createInProcessClient(this.#test, { ...user, groups: [...(user.groups ?? []), "system:authenticated"] }));
  }

  /** T1. Not counted as calls. */
  async seed<T extends KubeObject>(gvr: GroupVersionResource, ...objects: readonly T[]): Promise<T[]> {
    const { declaration, codec, store } = this.#served(gvr);
    const seeded: T[] = [];
    for (const object of objects) {
      const creationTimestamp = timeOf(this.clock);
      const metadata = { uid: generateUID(this.#random), creationTimestamp, generation: 1, ...object.metadata };
      const given = { apiVersion: apiVersionOf(gvr), kind: declaration.gvk.kind, ...cloneJSON(object as KubernetesObject), metadata };
      const key = store?.keyOf(metadata.namespace ?? "default", metadata.name ?? "") ?? "";
      const state = await store?.create(key, codec.normalize(given as KubernetesObject, declaration.gvk).object);
      seeded.push(cloneJSON(state?.object as KubernetesObject) as T);
    }
    await this.#test.caughtUp();
    return seeded;
  }

  /** All objects of a resource, for assertions. */
  objects<T extends KubeObject>(gvr: GroupVersionResource, namespace?: string): T[] {
    return this.#test.reader.list<T>(gvr, namespace).map((object) => cloneJSON(object as KubernetesObject) as T);
  }

  /** Forgets the history, so that new watches from older resource versions are too old. */
  compact(): void {
    this.#test.storage.compact(this.#test.storage.revision);
  }

  override async close(): Promise<void> {
    await super.close();
    await this.#test.close();
  }

  #served({ group, version, resource }: GroupVersionResource): ServedResource {
    const served = this.#test.handlerContext.resources().find(group, version, resource);
    if (served?.store === undefined) throw new Error(`Cannot seed ${resource} of ${apiVersionOf({ group, version })}: they are not kept`);
    return served;
  }
}

const timeOf = (clock: Clock): string => `${new Date(clock.wallMs()).toISOString().slice(0, 19)}Z`;
