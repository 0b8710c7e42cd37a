// Somebody at a keyboard who asks until the api-server says that it is so.
import { delay, ignoring } from "@lenj/base";
import { type GroupVersionResource, isAlreadyExists, isInvalid, isNotFound, type KubeObject, type ObjectKey } from "@lenj/client";
import { SimulatedProcess, SkewedClock } from "@lenj/virtual-world";
import { ClientLink, noLinkFaults } from "../environment/client-link.js";
import type { Environment } from "../environment/environment.js";

const retryMs = 1_000;
const placeOf = ({ resource }: GroupVersionResource, { namespace, name }: ObjectKey): string => `${resource} ${namespace}/${name}`;

export class User {
  readonly clock: SkewedClock;
  readonly client: ClientLink;
  /** What it made and did not take away, as far as it knows. */
  readonly #made = new Set<string>();

  constructor(
    readonly env: Environment,
    readonly name: string,
  ) {
    const process = new SimulatedProcess(env.loop);
    this.clock = new SkewedClock(process, 1, 0);
    this.client = new ClientLink(env, process, name, noLinkFaults());
  }

  /** Makes the object, or changes the one that is there. */
  put(resource: GroupVersionResource, object: KubeObject): Promise<void> {
    const { namespace, name = "" } = object.metadata ?? {};
    const key = { name, ...(namespace !== undefined && { namespace }) };
    const place = placeOf(resource, key);
    return this.untilDone(async () => {
      const isKnown = this.#made.delete(place);
      try {
        if (isKnown) await this.#change(resource, key, object);
        else await this.client.create(resource, object);
      } catch (error) {
        if (isKnown || !isAlreadyExists(error)) throw error;
        await this.#change(resource, key, object);
      }
      this.#made.add(place);
    });
  }

  async #change(resource: GroupVersionResource, key: ObjectKey, object: KubeObject): Promise<void> {
    try {
      await this.client.patch(resource, key, { type: "merge", body: object });
    } catch (error) {
      // An earlier request came late, and what it made cannot become this.
      if (isInvalid(error)) await this.remove(resource, key);
      throw error;
    }
  }

  remove(resource: GroupVersionResource, key: ObjectKey): Promise<void> {
    this.#made.delete(placeOf(resource, key));
    return this.untilDone(async () => {
      await this.client.delete(resource, key, { propagationPolicy: "Background" }).catch(ignoring(isNotFound));
    });
  }

  async untilDone(act: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        await act();
        return;
      } catch (error) {
        this.env.chronicle.note(this.name, "tries again", { error });
        await delay(this.clock, retryMs);
      }
    }
  }
}
