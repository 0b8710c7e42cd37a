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

/** Throws Error that names what is wrong and where. */
export function parseAuthenticationConfiguration(text: string): AuthenticationRules {
  const value = (parseYAML(text).value ?? {}) as { kind?: string; jwt?: JWTIssuer[]; anonymous?: WireAnonymous };
  const { kind, jwt = [], anonymous } = value;
  if (kind !== "AuthenticationConfiguration")
    throw new Error(`kind must be AuthenticationConfiguration, not ${JSON.stringify(kind ?? "")}`);
  refuseUnknownFields(value, knownFields);
  for (const [position, { issuer, claimMappings }] of jwt.entries()) {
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
  }
  return { issuers: jwt, ...(anonymous !== undefined && { anonymous: readAnonymous(anonymous) }) };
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
