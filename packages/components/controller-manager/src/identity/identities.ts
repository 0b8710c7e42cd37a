// As whom the controllers write: each under its service account, or all under the name of the controller-manager.
//
// Owns:  the events of each identity.
import { type ApiClient, EventSink, limitRate, type RequestRate } from "@lenj/client";
import type { ControllerContext } from "../controller-context.js";

type Identity = Pick<ControllerContext, "client" | "recorder">;

export class Identities {
  readonly #ports: Pick<ControllerContext, "clock" | "random" | "logger">;
  readonly #clientOf: (account: string) => ApiClient;
  readonly #known = new Map<string, Identity>();
  readonly #sinks: EventSink[] = [];
  readonly #own: Identity;

  /** `own`: the controller-manager's. `clientOf` undefined: there are no others. */
  constructor(
    ports: Pick<ControllerContext, "clock" | "random" | "logger">,
    own: ApiClient,
    clientOf: ((account: string) => ApiClient) | undefined,
  ) {
    this.#ports = ports;
    this.#own = this.#identityOf(own);
    this.#clientOf = clientOf ?? (() => own);
  }

  /** With a rate, each call gives a new identity, whose requests and events share one limit. */
  of(account: string | undefined, rate?: RequestRate): Identity {
    if (rate !== undefined) return this.#identityOf(limitRate(this.of(account).client, rate, this.#ports.clock));
    if (account === undefined) return this.#own;
    const known = this.#known.get(account);
    if (known !== undefined) return known;
    const client = this.#clientOf(account);
    const identity = client === this.#own.client ? this.#own : this.#identityOf(client);
    this.#known.set(account, identity);
    return identity;
  }

  async close(): Promise<void> {
    await Promise.all(this.#sinks.map((sink) => sink.close()));
  }

  #identityOf(client: ApiClient): Identity {
    const events = new EventSink({ ...this.#ports, client });
    this.#sinks.push(events);
    return { client, recorder: (component) => events.recorder(component) };
  }
}
