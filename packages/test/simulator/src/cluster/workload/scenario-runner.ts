// Somebody who begins scenarios and calls them off, beside the tenants.
//
// K1. No name is used twice, so that a request that comes late can only bring back what was called off; that is taken away again in the end.
import { delay } from "@lenj/base";
import type { Lack } from "../checkers/convergence.js";
import type { Environment } from "../environment/environment.js";
import { idOf } from "../environment/ledger.js";
import { type Scenario, scenarioNamespace } from "./scenario.js";
import { scenarios, sharedObjects } from "./scenarios.js";
import { User } from "./user.js";

const thinkMsMax = 3_000;

interface Begun {
  readonly kind: string;
  readonly scenario: Scenario;
  readonly id: string;
  readonly number: number;
  isWanted: boolean;
}

export class ScenarioRunner {
  readonly #user: User;
  readonly #begun: Begun[] = [];
  #isStopped = false;
  #isSettled = false;

  constructor(readonly env: Environment) {
    this.#user = new User(env, scenarioNamespace);
  }

  get count(): number {
    return this.#begun.length;
  }

  async run(): Promise<void> {
    const { loop, options } = this.env;
    const chosen = Object.entries(scenarios).filter(([kind]) => options.scenarios?.includes(kind) ?? true);
    for (const [resource, object] of sharedObjects) await this.#user.put(resource, object);
    while (!this.#isStopped) {
      const [kind, scenario] = loop.pick(chosen);
      const running = this.#begun.find((begun) => begun.kind === kind && begun.isWanted);
      await (running === undefined ? this.#begin(kind, scenario) : this.#callOff(running));
      await delay(this.#user.clock, loop.between(1, thinkMsMax));
    }
    // K1.
    for (const begun of this.#begun) if (!begun.isWanted) await this.#callOff(begun);
    this.#isSettled = true;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** The first scenario that has not come to its end, or of which something is left that was called off. */
  lacks(): Lack | undefined {
    if (!this.#isSettled) return { text: "the scenario runner is still waiting for a response", about: [scenarioNamespace] };
    const { ledger } = this.env;
    const all = ledger
      .kinds()
      .filter((kind) => kind !== "Event")
      .flatMap((kind) => ledger.list(kind).map((object) => ({ name: idOf(kind, object), text: JSON.stringify(object) })));
    for (const { kind, scenario, id, isWanted } of this.#begun) {
      const rest = isWanted ? undefined : all.find(({ text }) => text.includes(id));
      const lack = isWanted ? scenario.lacks(id, ledger) : rest && `was called off, and is still in ${rest.name}`;
      if (lack !== undefined) return { text: `scenario ${id} (${kind}) ${lack}`, about: [id] };
    }
    return undefined;
  }

  async #begin(kind: string, scenario: Scenario): Promise<void> {
    const number = this.#begun.length + 1;
    const id = `er${String(number).padStart(4, "0")}`;
    this.#begun.push({ kind, scenario, id, number, isWanted: true });
    this.env.chronicle.note(scenarioNamespace, `begins ${id}: ${kind}`);
    for (const [resource, object] of scenario.things(id, number)) await this.#user.put(resource, object);
  }

  async #callOff(begun: Begun): Promise<void> {
    const { scenario, id, number } = begun;
    begun.isWanted = false;
    this.env.chronicle.note(scenarioNamespace, `calls off ${id}`);
    for (const [resource, { metadata }] of scenario.things(id, number).slice(0, scenario.removes).reverse()) {
      const { namespace, name = "" } = metadata ?? {};
      await this.#user.remove(resource, { name, ...(namespace !== undefined && { namespace }) });
    }
  }
}
