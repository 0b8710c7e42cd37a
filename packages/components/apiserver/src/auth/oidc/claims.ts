// Who the claims of a verified token make its bearer. Pure. Source: k8s.io/apiserver plugin/pkg/authenticator/token/oidc, pkg/authentication/cel.

import {
  CelCompileError,
  compile,
  createEnvironment,
  dynType,
  type Environment,
  listType,
  mapType,
  type Program,
  stringType,
  structType,
  toData,
} from "@lenj/apimachinery/cel";
import { authenticatedGroups } from "../authentication/groups.js";
import type { UserInfo } from "../ports.js";
import type { ClaimOrExpression, JWTIssuer } from "./configuration.js";

export type Claims = Readonly<Record<string, unknown>>;

const ofClaims = createEnvironment({ variables: { claims: mapType(stringType, dynType) } });
const userType = structType("kubernetes.UserInfo", {
  username: stringType,
  uid: stringType,
  groups: listType(stringType),
  extra: mapType(stringType, listType(stringType)),
});
const ofUser = createEnvironment({ variables: { user: userType } });

const credentialID = "authentication.kubernetes.io/credential-id";

type Read = (claims: Claims) => unknown;

/** Throws Error for expressions that do not compile; the function throws Error for claims that make no user. */
export function compileClaims({
  claimMappings,
  claimValidationRules = [],
  userValidationRules = [],
}: JWTIssuer): (claims: Claims) => UserInfo {
  const { username, groups, uid, extra = [] } = claimMappings;
  const readName = reader(username, "username");
  const readGroups = groups && reader(groups, "groups");
  const readUID = uid?.claim || uid?.expression ? reader({ prefix: "", ...uid }, "uid") : undefined;
  const readExtra = extra.map(({ key, valueExpression }) => ({ key, read: evaluator(valueExpression, ofClaims, "claims") }));
  const claimRules = claimValidationRules.map((rule) => ({
    ...rule,
    check: rule.expression ? evaluator(rule.expression, ofClaims, "claims") : undefined,
  }));
  const userRules = userValidationRules.map((rule) => ({ ...rule, check: evaluator(rule.expression, ofUser, "user") }));
  return (claims) => {
    const name = readName(claims);
    if (typeof name !== "string" || (name === "" && username.expression)) throw new Error("oidc: the username must be a non-empty string");
    for (const { claim, requiredValue, check, expression, message } of claimRules) {
      if (check !== undefined && check(claims) !== true)
        throw new Error(`oidc: validation expression '${expression}' failed: ${message ?? ""}`);
      if (check !== undefined || claim === undefined) continue;
      if (!(claim in claims)) throw new Error(`oidc: required claim ${claim} not present in ID token`);
      if (claims[claim] !== requiredValue)
        throw new Error(`oidc: required claim ${claim} value does not match. Got = ${String(claims[claim])}, want = ${requiredValue}`);
    }
    const extras = readExtra.map(({ key, read }) => [key, texts(read(claims))] as const).filter(([, values]) => values.length > 0);
    if (typeof claims["jti"] === "string" && claims["jti"] !== "") extras.push([credentialID, [`JTI=${claims["jti"]}`]]);
    const id = readUID === undefined ? "" : readUID(claims);
    if (typeof id !== "string") throw new Error("oidc: the uid must be a string");
    const user = {
      username: name,
      groups: texts(readGroups?.(claims)),
      ...(id !== "" && { uid: id }),
      ...(extras.length > 0 && { extra: Object.fromEntries(extras) }),
    };
    for (const { check, expression, message } of userRules)
      if (check(user) !== true) throw new Error(`oidc: validation expression '${expression}' failed: ${message ?? ""}`);
    return { ...user, groups: authenticatedGroups(name, user.groups) };
  };
}

function reader({ claim = "", prefix = "", expression }: ClaimOrExpression, what: string): Read {
  if (expression) return evaluator(expression, ofClaims, "claims");
  return (claims) => {
    const value = claims[claim];
    if (value === undefined) {
      if (what === "username") throw new Error(`oidc: parse username claims "${claim}": claim not present`);
      return undefined;
    }
    // An address that the issuer did not check may be anybody's.
    if (what === "username" && claim === "email" && "email_verified" in claims && claims["email_verified"] !== true)
      throw new Error("oidc: email not verified");
    return typeof value === "string" ? prefix + value : texts(value).map((text) => prefix + text);
  };
}

function evaluator(expression: string, environment: Environment, variable: string): (data: object) => unknown {
  let program: Program;
  try {
    program = compile(expression, environment);
  } catch (error) {
    if (error instanceof CelCompileError) throw new Error(`${JSON.stringify(expression)}: compilation failed: ${error.message}`);
    throw error;
  }
  return (data) => {
    const { value, error } = program.evaluate({ [variable]: data });
    if (error !== undefined || value === undefined)
      throw new Error(`oidc: expression '${expression}' resulted in error: ${error?.message ?? ""}`);
    return toData(value);
  };
}

/** One string, several or none. Throws Error for all else. */
function texts(value: unknown): string[] {
  const all: unknown[] = [value ?? []].flat();
  if (!all.every((item) => typeof item === "string")) throw new Error("oidc: a claim or expression must be a string or a list of strings");
  return all.filter((item) => item !== "");
}
