// Groups that are too many for a token: it names a place where they are, in a token of their own.
//
// DC1. A place is asked only when a verified token names it, and its answer has to be signed by the issuer that the answer names.
// Source: OpenID Connect Core 1.0, section 5.6.2; k8s.io/apiserver plugin/pkg/authenticator/token/oidc claimResolver.
import { isJSONObject } from "@lenj/apimachinery";
import type { Claims } from "./claims.js";
import type { JWTIssuer } from "./configuration.js";
import { issuerNamedBy, TokenVerifier, type VerifierTools } from "./verifier.js";

/** Gets the token at `endpoint`. Rejects with an Error that says why there is none. */
export type FetchClaim = (
  endpoint: string,
  options: { readonly accessToken: string | undefined; readonly issuer: JWTIssuer["issuer"] },
) => Promise<string>;

interface Source {
  readonly endpoint?: string;
  readonly access_token?: string;
}

/** There are few; who makes up more of them finds the first ones forgotten. */
const issuersMax = 16;

export class DistributedClaim {
  readonly #claim: string;
  readonly #settings: JWTIssuer;
  readonly #tools: VerifierTools & { readonly fetchClaim: FetchClaim };
  readonly #verifiers = new Map<string, TokenVerifier>();

  constructor(claim: string, settings: JWTIssuer, tools: VerifierTools & { readonly fetchClaim: FetchClaim }) {
    this.#claim = claim;
    this.#settings = settings;
    this.#tools = tools;
  }

  /** The claims with this one among them, if they say where it is. */
  async expand(claims: Claims): Promise<Claims> {
    const names = claims["_claim_names"];
    if (this.#claim in claims || !isJSONObject(names) || !Object.hasOwn(names, this.#claim)) return claims;
    const name = String(names[this.#claim]);
    const sources = claims["_claim_sources"];
    try {
      if (!isJSONObject(sources)) throw new Error("no claim sources");
      if (!Object.hasOwn(sources, name)) throw new Error(`id token _claim_names contained a source ${name} missing in _claims_sources`);
      const { endpoint, access_token: accessToken } = sources[name] as Source;
      // Without an endpoint it is an aggregated claim, which nobody asks for.
      return endpoint ? { ...claims, [this.#claim]: await this.#fetch(endpoint, accessToken) } : claims;
    } catch (error) {
      throw new Error(`oidc: could not expand distributed claims: ${(error as Error).message}`, { cause: error });
    }
  }

  async #fetch(endpoint: string, accessToken: string | undefined): Promise<unknown> {
    const token = await this.#tools.fetchClaim(endpoint, { accessToken, issuer: this.#settings.issuer });
    const claims = await this.#verifierOf(issuerNamedBy(token)).verify(token);
    if (!(this.#claim in claims))
      throw new Error(`jwt returned by distributed claim endpoint ${JSON.stringify(endpoint)} did not contain claim: ${this.#claim}`);
    return claims[this.#claim];
  }

  #verifierOf(url: string): TokenVerifier {
    let verifier = this.#verifiers.get(url);
    if (verifier === undefined) {
      const { issuer, algorithms } = this.#settings;
      const { discoveryURL: _ofAnother, ...shared } = issuer;
      verifier = new TokenVerifier({ issuer: { ...shared, url }, ...(algorithms && { algorithms }) }, this.#tools);
      const [oldest] = this.#verifiers.keys();
      if (this.#verifiers.size >= issuersMax && oldest !== undefined) this.#verifiers.delete(oldest);
      this.#verifiers.set(url, verifier);
    }
    return verifier;
  }
}
