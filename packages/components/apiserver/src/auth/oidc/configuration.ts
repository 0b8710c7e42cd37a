// Which issuers of identity tokens are believed, from an AuthenticationConfiguration or from the --oidc flags. Pure.
// Source: k8s.io/apiserver pkg/apis/apiserver/validation, pkg/server/options/authentication.
import { parseYAML } from "@lenj/apimachinery/yaml";
import { type Known, refuseUnknownFields } from "../known-fields.js";

export interface ClaimOrExpression {
  readonly claim?: string;
  readonly prefix?: string;
  readonly expression?: string;
}

export interface ClaimRule {
  readonly claim?: string;
  readonly requiredValue?: string;
  readonly expression?: string;
  readonly message?: string;
}

export interface JWTIssuer {
  readonly issuer: {
    readonly url: string;
    readonly discoveryURL?: string;
    /** PEM. */
    readonly certificateAuthority?: string;
    readonly audiences: readonly string[];
    readonly audienceMatchPolicy?: string;
    readonly egressSelectorType?: "controlplane" | "cluster";
  };
  readonly claimMappings: {
    readonly username: ClaimOrExpression;
    readonly groups?: ClaimOrExpression;
    readonly uid?: ClaimOrExpression;
    readonly extra?: readonly { readonly key: string; readonly valueExpression: string }[];
  };
  readonly claimValidationRules?: readonly ClaimRule[];
  readonly userValidationRules?: readonly { readonly expression: string; readonly message?: string }[];
  /** Default: all that are made with a pair of keys. */
  readonly algorithms?: readonly string[];
}

const mapping = { claim: true, prefix: true, expression: true } as const;
const knownFields: Known = {
  apiVersion: true,
  kind: true,
  anonymous: { enabled: true, conditions: [{ path: true }] },
  jwt: [
    {
      issuer: {
        url: true,
        discoveryURL: true,
        certificateAuthority: true,
        audiences: true,
        audienceMatchPolicy: true,
        egressSelectorType: true,
      },
      claimMappings: { username: mapping, groups: mapping, uid: mapping, extra: [{ key: true, valueExpression: true }] },
      claimValidationRules: [{ claim: true, requiredValue: true, expression: true, message: true }],
      userValidationRules: [{ expression: true, message: true }],
    },
  ],
};

/** Who may come without credentials. */
export interface AnonymousRules {
  readonly enabled: boolean;
  /** Undefined: to all paths. */
  readonly paths?: readonly string[];
}

export interface AuthenticationRules {
  readonly issuers: readonly JWTIssuer[];
  /** Undefined: the flag decides. */
  readonly anonymous?: AnonymousRules;
}

/** `ownIssuers` are those of service account tokens. Throws Error that names what is wrong and where. */
export function parseAuthenticationConfiguration(text: string, ownIssuers: readonly string[] = []): AuthenticationRules {
  const value = (parseYAML(text).value ?? {}) as { kind?: string; jwt?: JWTIssuer[]; anonymous?: WireAnonymous };
  const { kind, jwt = [], anonymous } = value;
  if (kind !== "AuthenticationConfiguration")
    throw new Error(`kind must be AuthenticationConfiguration, not ${JSON.stringify(kind ?? "")}`);
  refuseUnknownFields(value, knownFields);
  for (const [position, settings] of jwt.entries()) {
    const { issuer, claimMappings } = settings;
    const at = `jwt[${position}]`;
    const url = issuer?.url ?? "";
    if (url === "") throw new Error(`${at}.issuer.url: Required value: URL is required`);
    if (!url.startsWith("https://")) throw new Error(`${at}.issuer.url: Invalid value: ${JSON.stringify(url)}: URL scheme must be https`);
    if (jwt.findIndex((other) => other.issuer?.url === url) !== position)
      throw new Error(`${at}.issuer.url: Duplicate value: ${JSON.stringify(url)}`);
    if ((issuer.audiences ?? []).length === 0)
      throw new Error(`${at}.issuer.audiences: Required value: at least one jwt[].issuer.audiences is required`);
    checkMapping(claimMappings?.username, `${at}.claimMappings.username`, true);
    checkMapping(claimMappings.groups, `${at}.claimMappings.groups`, false);
    const [problem] = problemsOf(settings, ownIssuers);
    if (problem !== undefined) throw new Error(`${at}.${problem}`);
  }
  return { issuers: jwt, ...(anonymous !== undefined && { anonymous: readAnonymous(anonymous) }) };
}

function* problemsOf(settings: JWTIssuer, ownIssuers: readonly string[]): Generator<string> {
  const { issuer, claimMappings, claimValidationRules = [] } = settings;
  const { url, audiences, audienceMatchPolicy = "" } = issuer;
  const { username, extra = [] } = claimMappings;
  const invalid = (path: string, value: unknown, why: string): string => `${path}: Invalid value: ${JSON.stringify(value)}: ${why}`;
  if (ownIssuers.includes(url)) yield invalid("issuer.url", url, `URL must not overlap with disallowed issuers: [${ownIssuers.join(" ")}]`);
  if (/[?#@]/.test(url)) yield invalid("issuer.url", url, "URL must not contain a query, a fragment, a username or password");
  if (issuer.egressSelectorType && !["controlplane", "cluster"].includes(issuer.egressSelectorType))
    yield invalid("issuer.egressSelectorType", issuer.egressSelectorType, "egress selector must be either controlplane or cluster");
  const { discoveryURL = "" } = issuer;
  if (discoveryURL.replace(/\/+$/, "") === url.replace(/\/+$/, ""))
    yield invalid("issuer.discoveryURL", discoveryURL, "discoveryURL must be different from URL");
  if (discoveryURL !== "" && !/^https:\/\/[^?#@]*$/.test(discoveryURL))
    yield invalid("issuer.discoveryURL", discoveryURL, "URL scheme must be https, without a query, a fragment, a username or password");
  if (issuer.certificateAuthority && !issuer.certificateAuthority.includes("-----BEGIN CERTIFICATE-----"))
    yield invalid("issuer.certificateAuthority", "<omitted>", "data does not contain any valid RSA or ECDSA certificates");
  if (audiences.includes("")) yield "issuer.audiences: Required value";
  if (claimMappings.uid?.claim && claimMappings.uid.expression)
    yield invalid("claimMappings.uid", "", "claim and expression can't both be set");
  for (const [path, values] of Object.entries({
    "issuer.audiences": audiences,
    claimValidationRules: claimValidationRules.map(({ claim, expression }) => claim || expression),
    userValidationRules: (settings.userValidationRules ?? []).map(({ expression }) => expression),
    "claimMappings.extra": extra.map(({ key }) => key),
  }))
    for (const [i, value] of values.entries())
      if (values.indexOf(value as string) < i) yield `${path}[${i}]: Duplicate value: ${JSON.stringify(value)}`;
  if (audienceMatchPolicy !== "MatchAny" && (audiences.length > 1 || audienceMatchPolicy !== ""))
    yield invalid("issuer.audienceMatchPolicy", audienceMatchPolicy, "audienceMatchPolicy must be MatchAny for multiple audiences");
  for (const [i, { claim, expression, message, requiredValue }] of claimValidationRules.entries()) {
    const at = `claimValidationRules[${i}]`;
    if (claim && expression) yield invalid(at, claim, "claim and expression can't both be set");
    if (!claim && !expression) yield `${at}: Required value: claim or expression is required`;
    if (claim && message) yield invalid(`${at}.message`, message, "may not be specified when claim is set");
    if (expression && requiredValue) yield invalid(`${at}.requiredValue`, requiredValue, "may not be specified when expression is set");
  }
  for (const [i, { key }] of extra.entries()) {
    const at = `claimMappings.extra[${i}].key`;
    if (!/^[^/]+\/./.test(key)) yield invalid(at, key, 'must be a domain-prefixed path (such as "acme.io/foo")');
    if (key !== key.toLowerCase()) yield invalid(at, key, "must be lowercase");
    if (/^([^/]*\.)?(k8s|kubernetes)\.io\//.test(key))
      yield invalid(at, key, "k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use");
  }
  const expressions = [
    username.expression,
    ...extra.map((one) => one.valueExpression),
    ...claimValidationRules.map((one) => one.expression),
  ];
  if (/claims\.\??email\b/.test(username.expression ?? "") && !/claims\.\??email_verified\b/.test(expressions.join(" ")))
    yield invalid(
      "claimMappings.username.expression",
      username.expression,
      "claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression",
    );
}

interface WireAnonymous {
  readonly enabled?: boolean;
  readonly conditions?: readonly { readonly path?: string }[];
}

function readAnonymous({ enabled = false, conditions = [] }: WireAnonymous): AnonymousRules {
  if (!enabled && conditions.length > 0)
    throw new Error("anonymous.conditions: Invalid value: enabled should be set to true when conditions are defined");
  return { enabled, ...(conditions.length > 0 && { paths: conditions.map(({ path = "" }) => path) }) };
}

function checkMapping({ claim, prefix, expression }: ClaimOrExpression = {}, at: string, isRequired: boolean): void {
  if (claim && expression) throw new Error(`${at}: Invalid value: "": claim and expression can't both be set`);
  if (isRequired && !claim && !expression) throw new Error(`${at}: Required value: claim or expression is required`);
  if (expression && prefix !== undefined)
    throw new Error(`${at}.prefix: Invalid value: ${JSON.stringify(prefix)}: may not be specified when expression is set`);
  if (claim && prefix === undefined)
    throw new Error(
      `${at}.prefix: Required value: prefix is required when claim is set. It can be set to an empty string to disable prefixing`,
    );
}

export interface OIDCFlags {
  readonly oidcIssuerUrl: string;
  readonly oidcClientId: string;
  readonly oidcUsernameClaim: string;
  readonly oidcUsernamePrefix: string;
  readonly oidcGroupsClaim: string;
  readonly oidcGroupsPrefix: string;
  readonly oidcRequiredClaim: readonly string[];
  readonly oidcSigningAlgs: readonly string[];
}

/** Undefined: the flags name no issuer. */
export function issuerOfFlags(flags: OIDCFlags, certificateAuthority: string | undefined): JWTIssuer | undefined {
  const { oidcIssuerUrl: url, oidcUsernameClaim: claim, oidcUsernamePrefix, oidcGroupsClaim } = flags;
  if (url === "") return undefined;
  // Names of other issuers' users must not become those of this cluster's; addresses are unlike any.
  const byDefault = claim === "email" ? "" : `${url}#`;
  const prefix = oidcUsernamePrefix === "-" ? "" : oidcUsernamePrefix || byDefault;
  return {
    issuer: { url, audiences: [flags.oidcClientId], ...(certificateAuthority !== undefined && { certificateAuthority }) },
    claimMappings: {
      username: { claim, prefix },
      ...(oidcGroupsClaim !== "" && { groups: { claim: oidcGroupsClaim, prefix: flags.oidcGroupsPrefix } }),
    },
    claimValidationRules: flags.oidcRequiredClaim.map((pair) => {
      const [name = "", ...value] = pair.split("=");
      return { claim: name, requiredValue: value.join("=") };
    }),
    algorithms: flags.oidcSigningAlgs,
  };
}
