// Authentication and authorization of the server, as one module.

import { createHash } from "node:crypto";
import { type Clock, equalJSON, type Logger, type Random } from "@lenj/base";
import { type Emulation, isGateOn } from "@lenj/component-base/emulation";
import { namespacesHook, priorityClassesHook } from "../bootstrap/system-objects.js";
import type { ConfigurationMetrics } from "../drivers/configuration-metrics.js";
import type { Certificates } from "../drivers/files/certificates.js";
import type { Egress } from "../drivers/files/open-egress.js";
import { readTextFile } from "../drivers/files/text-file.js";
import { watchFile } from "../drivers/files/watched-file.js";
import { Issuers } from "../drivers/outbound/issuer-keys.js";
import { WebhookClient } from "../drivers/outbound/webhook-client.js";
import { readTarget } from "../drivers/outbound/webhook-target.js";
import type { APIServerOptions } from "../options.js";
import { bootstrapTokenAuthenticator } from "./authentication/bootstrap-tokens.js";
import { frontProxyAuthenticator } from "./authentication/front-proxy.js";
import { authenticatedGroups } from "./authentication/groups.js";
import { type AuthorizerTools, createAuthorizer } from "./authorization/authorizers.js";
import { oidcAuthenticator } from "./oidc/authenticator.js";
import { compileClaims } from "./oidc/claims.js";
import { type AuthenticationRules, issuerOfFlags, parseAuthenticationConfiguration } from "./oidc/configuration.js";
import type { FetchKeys } from "./oidc/verifier.js";
import type { AuthenticationResult, Authenticator, AuthModule, ObjectReader, UserInfo, WellKnownDocument } from "./ports.js";
import { rolesHook } from "./rbac/bootstrap.js";
import { reviewHandlers } from "./reviews/handlers.js";
import { ServiceAccountAuthenticator } from "./service-accounts/authenticator.js";
import { LegacyTokenUse } from "./service-accounts/legacy-token-use.js";
import { formatJWKS, readTokenKeys, type TokenKeys, type TokenSettings } from "./service-accounts/token-keys.js";
import { tokenRequestHandler } from "./service-accounts/token-requests.js";
import { type ReviewWebhook, tokenWebhook } from "./webhooks/webhooks.js";

const egressGate = "StructuredAuthenticationConfigurationEgressSelector";
const unknownAuthority: AuthenticationResult = { outcome: "invalid", message: "x509: certificate signed by unknown authority" };

/** Names the user by the verified client certificate: CN is the user, O the groups. Source: x509 request authenticator. */
export const certificateAuthenticator: Authenticator = {
  authenticate({ clientCertificate }) {
    if (clientCertificate === undefined) return { outcome: "none" };
    if (!clientCertificate.verified) return unknownAuthority;
    const { commonName, organizations, raw, uids = [] } = clientCertificate;
    // A certificate that names nobody is no identity; its bearer may have a token.
    if (commonName === "") return { outcome: "none" };
    if (uids.length > 1 || uids[0] === "")
      return { outcome: "invalid", message: "a certificate may have one UID, which must not be empty" };
    return {
      outcome: "authenticated",
      user: {
        username: commonName,
        ...(uids.length > 0 && { uid: uids[0] }),
        groups: authenticatedGroups(commonName, organizations),
        extra: { "authentication.kubernetes.io/credential-id": [`X509SHA256=${createHash("sha256").update(raw).digest("hex")}`] },
      },
    };
  },
};

export interface AuthDependencies {
  readonly options: APIServerOptions;
  readonly certificates: Pick<Certificates, "clientCA" | "frontProxyCA">;
  readonly egress: Egress;
  readonly reader: ObjectReader;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: ConfigurationMetrics;
  readonly observerOf: AuthorizerTools["observerOf"];
  /** Knows this server's calls to itself. */
  readonly loopback: Authenticator;
  readonly emulation?: Emulation;
}

/** Builds authentication and authorization from the flags. Reads key and token files; throws Error naming the file that is wrong. */
export async function createAuth(dependencies: AuthDependencies): Promise<AuthModule> {
  const { options, certificates, egress, reader, clock, random, logger, metrics, observerOf, loopback, emulation } = dependencies;
  const [issuer = "https://kubernetes.default.svc", ...formerIssuers] = options.serviceAccountIssuer;
  const audiences = options.apiAudiences.length > 0 ? options.apiAudiences : [issuer];
  const keys = readTokenKeys(
    readTextFile(options.serviceAccountSigningKeyFile),
    options.serviceAccountKeyFile.flatMap((file) => readTextFile(file) ?? []),
  );
  const settings: TokenSettings = {
    issuers: [issuer, ...formerIssuers],
    audiences,
    secondsMax: Math.floor(options.serviceAccountMaxTokenExpiration / 1_000) || undefined,
    isExtending: options.serviceAccountExtendTokenExpiration,
    checksUID: emulation === undefined || isGateOn("TokenRequestServiceAccountUIDValidation", emulation),
  };
  const legacyTokens = new LegacyTokenUse(reader, clock, logger);
  const serviceAccounts = new ServiceAccountAuthenticator(keys, settings, reader, clock, (secret) => legacyTokens.onUsed(secret));
  const staticTokens = parseStaticTokens(readTextFile(options.tokenAuthFile) ?? "", options.tokenAuthFile);
  const issuers = new Issuers(egress);
  const fetchKeys: FetchKeys = (from) => issuers.fetchKeys(from, (text) => metrics.onKeysFetched(from.url, text));
  const readIssuers = (text: string | undefined): { rules: AuthenticationRules; current: Authenticator } => {
    const rules = readRules(dependencies, text, settings.issuers);
    return { rules, current: oidcAuthenticator(rules.issuers, { fetchKeys, fetchClaim: issuers.fetchClaim, clock }) };
  };
  const configuration = readTextFile(options.authenticationConfig);
  let { rules, current } = readIssuers(configuration);
  for (const each of rules.issuers)
    issuers
      .discover(each.issuer)
      .catch((error: unknown) => logger.warn("Cannot discover an OIDC issuer", { issuer: each.issuer.url, error }));
  const identities: Authenticator = { authenticate: (credentials, signal) => current.authenticate(credentials, signal) };
  const reload = async (text: string): Promise<void> => {
    const next = readIssuers(text);
    if (!equalJSON(next.rules.anonymous, rules.anonymous)) throw new Error("anonymous: Forbidden: changed from initial configuration file");
    // A typo in a URL or a CA must not lock everybody out.
    await Promise.all(next.rules.issuers.map((each) => issuers.discover(each.issuer)));
    current = next.current;
    metrics.keepIssuers(next.rules.issuers.map((each) => each.issuer.url));
  };
  const caller = new WebhookClient(reader, egress);
  const webhook = async (file: string, version: string): Promise<ReviewWebhook | undefined> =>
    file === "" ? undefined : { target: await readTarget(file), version: version as "v1", caller, clock, logger };
  const tokens = await webhook(options.authenticationTokenWebhookConfigFile, options.authenticationTokenWebhookVersion);
  const proxies =
    certificates.frontProxyCA() &&
    frontProxyAuthenticator({
      authorities: certificates.frontProxyCA,
      names: options.requestheaderAllowedNames,
      usernameHeaders: options.requestheaderUsernameHeaders,
      groupHeaders: options.requestheaderGroupHeaders,
      uidHeaders: options.requestheaderUidHeaders,
      extraHeaderPrefixes: options.requestheaderExtraHeadersPrefix,
      clock,
    });
  const clients: Authenticator = {
    authenticate: (credentials, signal) =>
      credentials.clientCertificate?.verified === true && certificates.clientCA()?.haveIssued(credentials.clientCertificate) !== true
        ? unknownAuthority
        : certificateAuthenticator.authenticate(credentials, signal),
  };
  const authenticator = firstOf([
    ...(proxies ? [proxies] : []),
    ...[clients, loopback, staticTokens, serviceAccounts, identities],
    ...(options.enableBootstrapTokenAuth ? [bootstrapTokenAuthenticator(reader, clock)] : []),
    ...(tokens === undefined ? [] : [tokenWebhook(tokens, { ttlMs: options.authenticationTokenWebhookCacheTtl, audiences })]),
  ]);
  const { authorizer, hasRoles, close } = await createAuthorizer(options, { reader, caller, clock, logger, metrics, observerOf });
  const stopWatching =
    configuration === undefined
      ? () => {}
      : watchFile(options.authenticationConfig, reload, logger, metrics.reloadsOf("authentication", configuration));
  const reviews = reviewHandlers({ authenticator, serviceAccounts, authorizer, audiences, clock });
  reviews.set("/serviceaccounts/token", tokenRequestHandler(keys, settings, { reader, clock, random }));
  return {
    authenticator,
    authorizer,
    ...(rules.anonymous !== undefined && { anonymous: rules.anonymous }),
    reviews,
    documents: tokenDocuments(issuer, options.serviceAccountJwksUri, keys),
    hooks: [namespacesHook, priorityClassesHook, ...(hasRoles ? [rolesHook] : []), legacyTokens.hook],
    close: async () => {
      stopWatching();
      await legacyTokens.close();
      close();
      caller.close();
    },
  };
}

function readRules(
  { options, egress, emulation }: AuthDependencies,
  text: string | undefined,
  ownIssuers: readonly string[],
): AuthenticationRules {
  const file = options.authenticationConfig;
  if (text === undefined)
    return { issuers: [issuerOfFlags(options, readTextFile(options.oidcCaFile))].filter((issuer) => issuer !== undefined) };
  try {
    const rules = parseAuthenticationConfiguration(text, ownIssuers);
    for (const { egressSelectorType: network } of rules.issuers.map(({ issuer }) => issuer)) {
      if (!network) continue;
      if (emulation !== undefined && !isGateOn(egressGate, emulation))
        throw new Error(`egress selector is not supported when ${egressGate} feature gate is disabled`);
      if (!(network in egress)) throw new Error(`oidc: egress lookup for "${network}" is not configured`);
    }
    // Mistakes in expressions are the file's, too.
    for (const issuer of rules.issuers) compileClaims(issuer);
    return rules;
  } catch (cause) {
    throw new Error(`Cannot use ${file}: ${(cause as Error).message}`, { cause });
  }
}

/** The first authenticator that knows the credentials decides; a complaint counts only if nobody does. */
export function firstOf(authenticators: readonly Authenticator[]): Authenticator {
  return {
    authenticate: async (credentials, signal) => {
      let complaint: AuthenticationResult = { outcome: "none" };
      for (const authenticator of authenticators) {
        const result = await authenticator.authenticate(credentials, signal);
        if (result.outcome === "authenticated") return result;
        if (result.outcome === "invalid") complaint = result;
      }
      // A bearer token that nobody knows is bad, not absent.
      if (complaint.outcome === "none" && credentials.bearerToken !== undefined)
        return { outcome: "invalid", message: "invalid bearer token" };
      return complaint;
    },
  };
}

/** Lines of token,user,uid,"group1,group2"; `file` is for the error that names a line that is none. */
export function parseStaticTokens(text: string, file: string): Authenticator {
  const users = new Map<string, UserInfo>();
  for (const line of text.split("\n").filter((text) => text.trim() !== "" && !text.startsWith("#"))) {
    const match = /^([^,]+),([^,]+),([^,]*)(?:,(?:"([^"]*)"|([^,]*)).*)?$/.exec(line.trim());
    if (match === null) throw new Error(`Cannot read ${file}: each line must be token,user name,user uid[,"groups"]`);
    const groups = (match[4] ?? match[5] ?? "").split(",").filter((group) => group !== "");
    users.set(match[1] as string, {
      username: match[2] as string,
      uid: match[3] as string,
      groups: authenticatedGroups(match[2] as string, groups),
    });
  }
  return {
    authenticate: ({ bearerToken }) => {
      const user = bearerToken === undefined ? undefined : users.get(bearerToken);
      return user === undefined ? { outcome: "none" } : { outcome: "authenticated", user };
    },
  };
}

function tokenDocuments(issuer: string, jwksURI: string, keys: TokenKeys): WellKnownDocument[] {
  const jwks = formatJWKS(keys);
  const discovery = JSON.stringify({
    issuer,
    jwks_uri: jwksURI || `${issuer.replace(/\/$/, "")}/openid/v1/jwks`,
    response_types_supported: ["id_token"],
    subject_types_supported: ["public"],
    id_token_signing_alg_values_supported: [...new Set(keys.verifying.map(({ algorithm }) => algorithm))].sort(),
  });
  return [
    { path: "/.well-known/openid-configuration", contentType: "application/json", body: () => discovery },
    { path: "/openid/v1/jwks", contentType: "application/jwk-set+json", body: () => jwks },
  ];
}
