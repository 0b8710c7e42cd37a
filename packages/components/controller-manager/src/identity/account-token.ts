// The token of one service account in kube-system, asked for by the controller-manager and renewed before it ends.
//
// K1. While a token is good it is shown, also when no new one is to be had.
// Source: k8s.io/controller-manager pkg/clientbuilder/client_builder_dynamic.go.

import type { Clock } from "@lenj/base";
import { ignoring, untilWall } from "@lenj/base";
import { type ApiClient, isAlreadyExists, isNotFound, type KubeObject, type RenewedToken, resources, unavailableError } from "@lenj/client";
import type { authenticationv1 } from "@lenj/proto/k8s";

const namespace = "kube-system";
const expirationSeconds = 3_600;
/** A shorter life is a clock that differs. */
const lifetimeMsMin = 600_000;
/** Share of its life after which a token is renewed. */
const renewAfter = 0.8;
const retryAfterMs = 10_000;

export class AccountToken implements RenewedToken {
  #token: Promise<string> | undefined;
  #renewAtMs = 0;
  #last: { readonly token: string; readonly untilMs: number } | undefined;

  /** `client` may make service accounts and tokens. */
  constructor(
    readonly account: string,
    readonly client: ApiClient,
    readonly clock: Clock,
  ) {}

  get(): Promise<string> {
    if (this.#token === undefined || this.clock.monotonicMs() >= this.#renewAtMs) this.#token = this.#ask();
    return this.#token;
  }

  refuse(token: string): void {
    void this.#token?.then(
      (current) => {
        if (current !== token) return;
        this.#token = undefined;
        this.#last = undefined;
      },
      // Whoever waits for it hears of it.
      () => {},
    );
  }

  async #ask(): Promise<string> {
    // Everybody who comes meanwhile waits for this one.
    this.#renewAtMs = Number.POSITIVE_INFINITY;
    try {
      const { status } = await this.#request().catch(async (error: unknown) => {
        if (!isNotFound(error)) throw error;
        await this.#createAccount();
        return this.#request();
      });
      const { token = "", expirationTimestamp = "" } = status ?? {};
      const lifetimeMs = untilWall(this.clock, Math.max(lifetimeMsMin, Date.parse(expirationTimestamp) - this.clock.wallMs() || 0));
      const nowMs = this.clock.monotonicMs();
      this.#last = { token, untilMs: nowMs + lifetimeMs };
      this.#renewAtMs = nowMs + renewAfter * lifetimeMs;
      return token;
    } catch (error) {
      const nowMs = this.clock.monotonicMs();
      this.#renewAtMs = nowMs + retryAfterMs;
      if (this.#last !== undefined && nowMs < this.#last.untilMs) return this.#last.token;
      this.#token = undefined;
      // Callers take "not found" for an answer about the objects that they asked for.
      throw unavailableError(`no token for service account ${namespace}/${this.account}: ${(error as Error).message}`, error);
    }
  }

  #request(): Promise<authenticationv1.TokenRequest> {
    const request: authenticationv1.TokenRequest = {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenRequest",
      spec: { audiences: [], expirationSeconds },
    };
    return this.client.create(resources.serviceAccounts, request as KubeObject, { namespace, name: this.account, subresource: "token" });
  }

  async #createAccount(): Promise<void> {
    const account = { apiVersion: "v1", kind: "ServiceAccount", metadata: { namespace, name: this.account } };
    await this.client.create(resources.serviceAccounts, account).catch(ignoring(isAlreadyExists));
  }
}
