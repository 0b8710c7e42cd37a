// Somebody who begins errands and calls them off, beside the tenants.
//
// K1. No name is used twice, so that a request that comes late can only bring back what was called off; that is taken away again in the end.
import { delay } from "@lenj/base";
import type { Lack } from "../checkers/convergence.js";
import { idOf } from "../world/ledger.js";
import type { World } from "../world/world.js";
import { type Errand, errandsNamespace } from "./errand.js";
import { errands, errandsGround } from "./errands.js";
import { User } from "./user.js";

const thinkMsMax = 3_000;

interface Begun {
  readonly kind: string;
  readonly errand: Errand;
  readonly id: string;
  readonly number: number;
  isWanted: boolean;
}

export class Clerk {
  readonly #user: User;
  readonly #begun: Begun[] = [];
  #isStopped = false;
  #isSettled = false;

  constructor(readonly world: World) {
    this.#user = new User(world, errandsNamespace);
  }

  get count(): number {
    return this.#begun.length;
  }

  async run(): Promise<void> {
    const { loop, options } = this.world;
    const chosen = Object.entries(errands).filter(([kind]) => options.errands?.includes(kind) ?? true);
    for (const [resource, object] of errandsGround) await this.#user.put(resource, object);
    while (!this.#isStopped) {
      const [kind, errand] = loop.pick(chosen);
      const running = this.#begun.find((begun) => begun.kind === kind && begun.isWanted);
      await (running === undefined ? this.#begin(kind, errand) : this.#callOff(running));
      await delay(this.#user.clock, loop.between(1, thinkMsMax));
    }
    // K1.
    for (const begun of this.#begun) if (!begun.isWanted) await this.#callOff(begun);
    this.#isSettled = true;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** The first errand that has not come to its end, or of which something is left that was called off. */
  lacks(): Lack | undefined {
    if (!this.#isSettled) return { text: "the clerk has no answer", about: [errandsNamespace] };
    const { ledger } = this.world;
    const all = ledger
      .kinds()
      .filter((kind) => kind !== "Event")
      .flatMap((kind) => ledger.list(kind).map((object) => ({ name: idOf(kind, object), text: JSON.stringify(object) })));
    for (const { kind, errand, id, isWanted } of this.#begun) {
      const rest = isWanted ? undefined : all.find(({ text }) => text.includes(id));
      const lack = isWanted ? errand.lacks(id, ledger) : rest && `was called off, and is still in ${rest.name}`;
      if (lack !== undefined) return { text: `errand ${id} (${kind}) ${lack}`, about: [id] };
    }
    return undefined;
  }

  async #begin(kind: string, errand: Errand): Promise<void> {
    const number = this.#begun.length + 1;
    const id = `er${String(number).padStart(4, "0")}`;
    this.#begun.push({ kind, errand, id, number, isWanted: true });
    this.world.chronicle.note(errandsNamespace, `begins ${id}: ${kind}`);
    for (const [resource, object] of errand.things(id, number)) await this.#user.put(resource, object);
  }

  async #callOff(begun: Begun): Promise<void> {
    const { errand, id, number } = begun;
    begun.isWanted = false;
    this.world.chronicle.note(errandsNamespace, `calls off ${id}`);
    for (const [resource, { metadata }] of errand.things(id, number).slice(0, errand.removes).reverse()) {
      const { namespace, name = "" } = metadata ?? {};
      await this.#user.remove(resource, { name, ...(namespace !== undefined && { namespace }) });
    }
  }
}
