// Verifies the tokens of one issuer with the keys that it publishes.
//
// TV1. A key that is not known is looked for at the issuer once more, but not oftener than every few seconds.

import type { Clock } from "@lenj/base";
import { attempt } from "@lenj/base";
import { createLocalJWKSet, decodeJwt, errors, type JSONWebKeySet, jwtVerify } from "jose";
import type { Claims } from "./claims.js";
import type { JWTIssuer } from "./configuration.js";

/** Asks an issuer for the keys with which it signs. Rejects with an Error that says why there are none. */
export type FetchKeys = (issuer: JWTIssuer["issuer"]) => Promise<JSONWebKeySet>;

export interface VerifierTools {
  readonly fetchKeys: FetchKeys;
  readonly clock: Clock;
}

const refreshAtLeastMs = 10_000;
/** For an issuer whose clock is ahead. A token's end has no such leeway. */
const earlySecondsMax = 60;
const allAlgorithms = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];

/** "" for what is no token. */
export function issuerNamedBy(token: string): string {
  return attempt(() => decodeJwt(token).iss ?? "") ?? "";
}

export class TokenVerifier {
  readonly #settings: Pick<JWTIssuer, "issuer" | "algorithms">;
  readonly #tools: VerifierTools;
  #keys: Promise<JSONWebKeySet> | undefined;
  #fetchedAtMs = 0;

  constructor(settings: Pick<JWTIssuer, "issuer" | "algorithms">, tools: VerifierTools) {
    this.#settings = settings;
    this.#tools = tools;
  }

  /** Rejects with an Error that says what is wrong with the token. */
  verify(token: string): Promise<Claims> {
    return this.#verify(token).catch((error: unknown) => {
      if (!(error instanceof errors.JWKSNoMatchingKey) || !this.#forgetKeys()) throw error;
      return this.#verify(token);
    });
  }

  async #verify(token: string): Promise<Claims> {
    const { issuer, algorithms = allAlgorithms } = this.#settings;
    const { clock, fetchKeys } = this.#tools;
    if (this.#keys === undefined) {
      this.#fetchedAtMs = clock.monotonicMs();
      this.#keys = fetchKeys(issuer);
      // An issuer that does not answer now may do so for the next client.
      this.#keys.catch(() => {
        this.#keys = undefined;
      });
    }
    const { payload } = await jwtVerify(token, createLocalJWKSet(await this.#keys), {
      issuer: issuer.url,
      audience: [...issuer.audiences],
      algorithms: [...algorithms],
      requiredClaims: ["exp"],
      currentDate: new Date(clock.wallMs()),
      clockTolerance: earlySecondsMax,
    });
    if ((payload.exp ?? 0) * 1_000 < clock.wallMs()) throw new Error("oidc: token is expired");
    return payload;
  }

  #forgetKeys(): boolean {
    if (this.#tools.clock.monotonicMs() - this.#fetchedAtMs < refreshAtLeastMs) return false;
    this.#keys = undefined;
    return true;
  }
}
