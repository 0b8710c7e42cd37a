// Believes identity tokens of configured issuers.
//
// OI1. A token is judged by the issuer that it names, and by no other; tokens of unknown issuers are for other authenticators.
import type { AuthenticationResult, Authenticator } from "../ports.js";
import { compileClaims } from "./claims.js";
import type { JWTIssuer } from "./configuration.js";
import { DistributedClaim, type FetchClaim } from "./distributed-claim.js";
import { issuerNamedBy, TokenVerifier, type VerifierTools } from "./verifier.js";

export interface OIDCTools extends VerifierTools {
  readonly fetchClaim: FetchClaim;
}

export function oidcAuthenticator(issuers: readonly JWTIssuer[], tools: OIDCTools): Authenticator {
  const known = new Map(issuers.map((settings) => [settings.issuer.url, new Issuer(settings, tools)]));
  return {
    authenticate: async ({ bearerToken }) => {
      const issuer = bearerToken === undefined ? undefined : known.get(issuerNamedBy(bearerToken));
      return issuer === undefined ? { outcome: "none" } : issuer.authenticate(bearerToken as string);
    },
  };
}

class Issuer {
  readonly #verifier: TokenVerifier;
  readonly #userOf: ReturnType<typeof compileClaims>;
  readonly #groups: DistributedClaim | undefined;

  constructor(settings: JWTIssuer, tools: OIDCTools) {
    const { groups } = settings.claimMappings;
    this.#verifier = new TokenVerifier(settings, tools);
    this.#userOf = compileClaims(settings);
    this.#groups = groups?.claim ? new DistributedClaim(groups.claim, settings, tools) : undefined;
  }

  async authenticate(token: string): Promise<AuthenticationResult> {
    try {
      const claims = await this.#verifier.verify(token).catch((cause: Error) => {
        throw new Error(`oidc: verify token: ${cause.message}`, { cause });
      });
      return { outcome: "authenticated", user: this.#userOf((await this.#groups?.expand(claims)) ?? claims) };
    } catch (error) {
      return { outcome: "invalid", message: (error as Error).message };
    }
  }
}
