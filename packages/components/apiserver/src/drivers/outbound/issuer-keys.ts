// What issuers of identity tokens publish: their public keys, and claims that have no room in a token.
// Source: OpenID Connect Discovery 1.0, Core 1.0.
import { request } from "node:https";
import type { FetchClaim } from "../../auth/oidc/distributed-claim.js";
import type { FetchKeys } from "../../auth/oidc/verifier.js";

const timeoutMs = 10_000;
const answerBytesMax = 1_048_576;

export const fetchIssuerKeys: FetchKeys = async ({ url, discoveryURL, certificateAuthority }) => {
  const where = discoveryURL ?? `${url.replace(/\/$/, "")}/.well-known/openid-configuration`;
  const { issuer, jwks_uri: keys } = (await getJSON(where, certificateAuthority)) as { issuer?: string; jwks_uri?: string };
  if (issuer !== url)
    throw new Error(
      `issuer did not match the issuer returned by provider, expected ${JSON.stringify(url)} got ${JSON.stringify(issuer ?? "")}`,
    );
  if (keys === undefined) throw new Error(`${where} names no jwks_uri`);
  return (await getJSON(keys, certificateAuthority)) as Awaited<ReturnType<FetchKeys>>;
};

export const fetchClaim: FetchClaim = async (endpoint, { accessToken, certificateAuthority }) => {
  const authorization = accessToken === undefined ? {} : { authorization: `Bearer ${accessToken}` };
  return (await getText(endpoint, certificateAuthority, authorization)).trim();
};

async function getJSON(url: string, ca: string | undefined): Promise<unknown> {
  const text = await getText(url, ca, { accept: "application/json" });
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`Get ${JSON.stringify(url)}: ${(error as Error).message}`, { cause: error });
  }
}

function getText(url: string, ca: string | undefined, headers: Readonly<Record<string, string>>): Promise<string> {
  return new Promise((resolve, reject) => {
    const fail = (why: string): void => reject(new Error(`Get ${JSON.stringify(url)}: ${why}`));
    if (!url.startsWith("https://")) return fail("it must begin with https://");
    const call = request(url, { ...(ca !== undefined && { ca }), signal: AbortSignal.timeout(timeoutMs), headers }, (response) => {
      const chunks: Buffer[] = [];
      let sizeBytes = 0;
      response.on("data", (chunk: Buffer) => {
        sizeBytes += chunk.length;
        if (sizeBytes > answerBytesMax) call.destroy(new Error(`the response is larger than ${answerBytesMax} bytes`));
        else chunks.push(chunk);
      });
      response.on("end", () => {
        if (response.statusCode !== 200) return fail(`the response status is ${response.statusCode}`);
        resolve(Buffer.concat(chunks).toString("utf8"));
      });
      response.on("error", (error) => fail(error.message));
    });
    call.on("error", (error) => fail(error.message));
    call.end();
  });
}
