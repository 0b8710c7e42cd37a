// Clients that send identical writes for one object at the same time, through any api-server. Each object's history must be linearizable.
//
// The counter is the length of a NetworkPolicy's list of rules: no controller writes that kind, and a patch that appends shows if it ran twice.
import { delay } from "@lenj/base";
import { isAlreadyExists, isConflict, isNotFound, type KubeObject } from "@lenj/client";
import { Violation } from "../../kernel/violation.js";
import { type APIOperation, checkAPIHistory, describeOperation, type ObjectState } from "../checkers/api-history.js";
import type { Environment } from "../environment/environment.js";
import { User } from "./user.js";

const policies = { group: "networking.k8s.io", version: "v1", resource: "networkpolicies" };
const namespace = "default";
/** The same for all, so that their updates have equal bytes in the store. */
const writeOptions = { fieldManager: "competitor" };
const writeRounds = 3;
const thinkMsMax = 1_000;

interface Policy extends KubeObject {
  readonly spec: { readonly podSelector: object; readonly ingress: readonly object[] };
}

const stateOf = ({ metadata, spec }: Policy): ObjectState => ({
  creator: Number(metadata?.labels?.["creator"]),
  count: spec.ingress.length,
});

export class Competitors {
  readonly #users: readonly User[];
  #history: APIOperation[] = [];
  /** Orders calls and returns, also within one millisecond. */
  #events = 0;
  #isStopped = false;
  /** Writes with a known outcome in the histories that were checked. */
  judged = 0;
  isDone = false;

  constructor(readonly env: Environment) {
    this.#users = Array.from({ length: env.options.competitors ?? 0 }, (_, number) => new User(env, `competitor-${number + 1}`));
  }

  async run(): Promise<void> {
    for (let number = 1; !this.#isStopped && this.#users.length > 0; number += 1) {
      const name = `contested-${number}`;
      this.#history = [];
      await this.#compete(name);
      this.#check(name);
    }
    this.isDone = true;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #compete(name: string): Promise<void> {
    const { loop } = this.env;
    const key = { namespace, name };
    const get = (): Promise<Policy | undefined> =>
      this.#record(loop.pick(this.#users), "get", ({ client }) => client.get<Policy>(policies, key));
    await this.#together("create", ({ client }, id) => {
      const policy = { metadata: { ...key, labels: { creator: String(id) } }, spec: { podSelector: {}, ingress: [{}] } };
      return client.create<Policy>(
        policies,
        { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", ...policy } as Policy,
        writeOptions,
      );
    });
    for (let round = 0; round < writeRounds; round += 1) {
      const read = await get();
      if (read === undefined || loop.chance(250)) {
        const body = [{ op: "add", path: "/spec/ingress/-", value: {} }];
        await this.#together("patch", ({ client }) => client.patch<Policy>(policies, key, { type: "json", body }, writeOptions));
        continue;
      }
      const raised: Policy = { ...read, spec: { ...read.spec, ingress: [...read.spec.ingress, {}] } };
      await this.#together("update", ({ client }) => client.update<Policy>(policies, structuredClone(raised), writeOptions), stateOf(read));
    }
    await get();
    await this.#together("delete", ({ client }) => client.delete(policies, key).then(() => undefined));
    await get();
  }

  async #together(verb: APIOperation["verb"], send: Send, basedOn?: ObjectState): Promise<void> {
    const { loop } = this.env;
    await delay(loop.pick(this.#users).clock, loop.between(1, thinkMsMax));
    await Promise.all(this.#users.map((user) => this.#record(user, verb, send, basedOn)));
  }

  async #record(user: User, verb: APIOperation["verb"], send: Send, basedOn?: ObjectState): Promise<Policy | undefined> {
    const operation: APIOperation = { id: this.#history.length, client: user.name, verb, basedOn, calledAt: this.#events++ };
    this.#history.push(operation);
    try {
      const policy = await send(user, operation.id);
      Object.assign(operation, { outcome: "OK", returned: policy && stateOf(policy), returnedAt: this.#events++ });
      return policy;
    } catch (error) {
      const outcome = outcomeOf(error);
      if (outcome !== undefined) Object.assign(operation, { outcome, returnedAt: this.#events++ });
      return undefined;
    }
  }

  #check(name: string): void {
    const history = this.#history.filter(({ verb, outcome }) => verb !== "get" || outcome !== undefined);
    const verdict = checkAPIHistory(history);
    if (verdict === "linearizable") this.judged += history.filter(({ verb, outcome }) => verb !== "get" && outcome !== undefined).length;
    if (verdict !== "violation") return;
    const message = `no order of these requests for ${name} explains their responses:\n  ${history.map(describeOperation).join("\n  ")}`;
    this.env.report(new Violation("Linearizability", message, [`${namespace}/${name}`]));
  }
}

type Send = (user: User, id: number) => Promise<Policy | undefined>;

function outcomeOf(error: unknown): APIOperation["outcome"] {
  if (isNotFound(error)) return "NotFound";
  if (isAlreadyExists(error)) return "AlreadyExists";
  return isConflict(error) ? "Conflict" : undefined;
}
