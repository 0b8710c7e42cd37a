// What issuers of identity tokens publish: their public keys, and claims that have no room in a token.
// Source: OpenID Connect Discovery 1.0, Core 1.0.

import { Agent, request } from "node:https";
import { fetchText, messageOf } from "@lenj/base";
import type { FetchClaim } from "../../auth/oidc/distributed-claim.js";
import type { FetchKeys } from "../../auth/oidc/verifier.js";
import type { Egress } from "../files/open-egress.js";
import { through } from "./tunnel.js";

const timeoutMs = 10_000;
const answerBytesMax = 1_048_576;

type Issuer = Parameters<FetchKeys>[0];

export class Issuers {
  constructor(private readonly egress: Egress = {}) {}

  /** `report` is given the text of the key set, or undefined if that cannot be fetched. */
  async fetchKeys(issuer: Issuer, report?: (keys: string | undefined) => void): ReturnType<FetchKeys> {
    return (await this.#getJSON(await this.discover(issuer), issuer, report)) as Awaited<ReturnType<FetchKeys>>;
  }

  /** The URL of its keys. */
  async discover(settings: Issuer): Promise<string> {
    const { url, discoveryURL } = settings;
    const where = discoveryURL ?? `${url.replace(/\/$/, "")}/.well-known/openid-configuration`;
    const { issuer, jwks_uri: keys } = (await this.#getJSON(where, settings)) as { issuer?: string; jwks_uri?: string };
    if (issuer !== url)
      throw new Error(
        `issuer did not match the issuer returned by provider, expected ${JSON.stringify(url)} got ${JSON.stringify(issuer ?? "")}`,
      );
    if (keys === undefined) throw new Error(`${where} names no jwks_uri`);
    return keys;
  }

  readonly fetchClaim: FetchClaim = async (endpoint, { accessToken, issuer }) => {
    const authorization = accessToken === undefined ? {} : { authorization: `Bearer ${accessToken}` };
    return (await this.#getText(endpoint, issuer, authorization)).trim();
  };

  async #getJSON(url: string, issuer: Issuer, report?: (text: string | undefined) => void): Promise<unknown> {
    const text = await this.#getText(url, issuer, { accept: "application/json" }).catch((error: unknown) => {
      report?.(undefined);
      throw error;
    });
    report?.(text);
    try {
      return JSON.parse(text);
    } catch (error) {
      throw new Error(`Get ${JSON.stringify(url)}: ${(error as Error).message}`, { cause: error });
    }
  }

  async #getText(
    url: string,
    { certificateAuthority: ca, egressSelectorType }: Issuer,
    headers: Readonly<Record<string, string>>,
  ): Promise<string> {
    try {
      if (!url.startsWith("https://")) throw new Error("it must begin with https://");
      const agent = through(egressSelectorType ? this.egress[egressSelectorType] : undefined, new Agent());
      const call = request(url, { ...(ca !== undefined && { ca }), agent, signal: AbortSignal.timeout(timeoutMs), headers });
      const { code, text } = await fetchText(call, answerBytesMax);
      if (code !== 200) throw new Error(`the response status is ${code}`);
      return text;
    } catch (cause) {
      throw new Error(`Get ${JSON.stringify(url)}: ${messageOf(cause)}`, { cause });
    }
  }
}
