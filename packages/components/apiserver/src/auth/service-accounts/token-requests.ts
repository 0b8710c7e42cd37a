// Answers requests for tokens of service accounts. Source: pkg/registry/core/serviceaccount/storage/token.go, pkg/serviceaccount/claims.go.
import { field, formatTime, generateUID, newBadRequest, newConflict, newInternalError, newInvalid, newNotFound } from "@lenj/apimachinery";
import type { Clock, Random } from "@lenj/base";
import { signJWT } from "@lenj/component-base/jwt";
import type { authenticationv1, corev1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader, ReviewHandler } from "../ports.js";
import type { TokenKeys, TokenSettings } from "./token-keys.js";

const defaultSeconds = 3_600;
const shortestSeconds = 600;
const longestSeconds = 2 ** 32;
/** A pod's default token lives on for a year for clients that never reload it, and says when it should have been reloaded. */
const defaultPodSeconds = 3_607;
const extendedSeconds = 365 * 24 * 3_600;

/** For decoding: a TokenRequest is no resource, so no declaration has its defaults. */
export function setTokenDefaults(object: KubeObject): void {
  const request = object as authenticationv1.TokenRequest;
  request.spec = { ...request.spec, expirationSeconds: request.spec?.expirationSeconds ?? defaultSeconds };
}

/** Answers POST serviceaccounts/<name>/token. */
export function tokenRequestHandler(
  keys: TokenKeys,
  settings: TokenSettings,
  { reader, clock, random }: { readonly reader: ObjectReader; readonly clock: Clock; readonly random: Random },
): ReviewHandler {
  return async ({ namespace, name, object, signal, validate, audit, warnings }) => {
    if (keys.signing === undefined) throw newInternalError(new Error("no signing key is set up for service account tokens"));
    const request = object as KubeObject & authenticationv1.TokenRequest;
    checkSubject(request, { namespace, name });
    const account = await reader.getFresh({ group: "", resource: "serviceaccounts" }, namespace, name, signal);
    if (account === undefined) throw newNotFound({ group: "", resource: "serviceaccounts" }, name);
    const [wantedUID, accountUID] = [request.metadata?.uid, account.metadata?.uid];
    if (wantedUID && wantedUID !== accountUID) {
      const why = `the UID in the token request (${wantedUID}) does not match the UID of the service account (${accountUID})`;
      if (settings.checksUID !== false) throw newConflict({ group: "authentication.k8s.io", resource: "TokenRequest" }, name, why);
      audit?.annotate("authentication.k8s.io/token-request-uid-mismatch", why);
      warnings?.add(`${why} but TokenRequestServiceAccountUIDValidation is not enabled. In the future, this will return a conflict error`);
    }
    const asked = request.spec?.expirationSeconds ?? defaultSeconds;
    if (asked < shortestSeconds) throw invalidDuration(asked, "may not specify a duration less than 10 minutes");
    if (asked > longestSeconds) throw invalidDuration(asked, "may not specify a duration larger than 2^32 seconds");
    const audiences = (request.spec?.audiences ?? []).length > 0 ? [...(request.spec?.audiences ?? [])] : [...settings.audiences];
    const metadata = {
      ...request.metadata,
      name,
      namespace,
      uid: settings.checksUID === false ? wantedUID : accountUID,
      creationTimestamp: formatTime(clock.wallMs()),
    };
    const completed = { ...request, metadata, spec: { ...request.spec, audiences, expirationSeconds: asked } };
    await validate?.(completed);
    // Clients in Go send null for what they leave out.
    const bound = request.spec?.boundObjectRef ?? undefined;
    const target = bound === undefined ? undefined : await readBoundObject(bound, namespace, reader, signal);
    const podAccount = bound?.kind === "Pod" ? ((target as KubeObject & corev1.Pod).spec?.serviceAccountName ?? "") : name;
    if (podAccount !== name)
      throw newBadRequest(
        `cannot bind token for serviceaccount ${JSON.stringify(name)} to pod running with different serviceaccount name.`,
      );
    const seconds = Math.min(asked, settings.secondsMax ?? asked);
    if (seconds < asked) warnings?.add(`requested expiration of ${asked} seconds shortened to ${seconds} seconds`);
    const nowSeconds = Math.floor(clock.wallMs() / 1_000);
    // Only for the API's own audience: others may not know that the token was to be reloaded.
    const isExtended =
      settings.isExtending !== false &&
      seconds === defaultPodSeconds &&
      bound?.kind === "Pod" &&
      audiences.every((audience) => settings.audiences.includes(audience));
    const expires = nowSeconds + (isExtended ? extendedSeconds : seconds);
    const pod = bound?.kind === "Pod" ? (target as (KubeObject & corev1.Pod) | undefined) : undefined;
    const nodeName = pod?.spec?.nodeName;
    // A pod may be there before its node is: its name is something, too.
    const node = nodeName && {
      name: nodeName,
      uid: reader.get({ group: "", resource: "nodes" }, undefined, nodeName)?.metadata?.uid,
    };
    const jti = generateUID(random);
    audit?.annotate("authentication.kubernetes.io/issued-credential-id", `JTI=${jti}`);
    const token = signJWT(keys.signing, {
      aud: audiences,
      exp: expires,
      iat: nowSeconds,
      iss: settings.issuers[0],
      jti,
      "kubernetes.io": {
        namespace,
        ...(node && { node }),
        ...(bound?.kind === undefined ? {} : { [bound.kind.toLowerCase()]: { name: bound.name, uid: target?.metadata?.uid } }),
        serviceaccount: { name, uid: account.metadata?.uid },
        ...(isExtended ? { warnafter: nowSeconds + seconds } : {}),
      },
      nbf: nowSeconds,
      sub: `system:serviceaccount:${namespace}:${name}`,
    });
    const expirationTimestamp = formatTime((nowSeconds + seconds) * 1_000);
    return { ...completed, spec: { ...completed.spec, expirationSeconds: seconds }, status: { token, expirationTimestamp } } as KubeObject;
  };
}

/** Who names an account in the body means the one of the path. */
function checkSubject({ metadata }: KubeObject, subject: { readonly namespace: string; readonly name: string }): void {
  for (const part of ["name", "namespace"] as const) {
    const given = metadata?.[part];
    if (!given || given === subject[part]) continue;
    const error = field.invalid(`metadata.${part}`, given, `must match the service account ${part} if specified`);
    throw newInvalid({ group: "authentication.k8s.io", kind: "TokenRequest" }, subject.name, [error]);
  }
}

async function readBoundObject(
  bound: authenticationv1.BoundObjectReference,
  namespace: string,
  reader: ObjectReader,
  signal: AbortSignal,
): Promise<KubeObject> {
  const resources: Readonly<Record<string, string>> = { Pod: "pods", Secret: "secrets", Node: "nodes" };
  const { apiVersion = "", kind = "" } = bound;
  const resource = apiVersion.includes("/") ? undefined : resources[kind];
  if (resource === undefined)
    throw newBadRequest(`cannot bind token to object of type ${apiVersion.includes("/") ? "" : "/"}${apiVersion}, Kind=${kind}`);
  const target = await reader.getFresh({ group: "", resource }, resource === "nodes" ? undefined : namespace, bound.name ?? "", signal);
  if (target === undefined) throw newNotFound({ group: "", resource }, bound.name ?? "");
  if (bound.uid !== undefined && bound.uid !== "" && bound.uid !== target.metadata?.uid)
    throw newConflict(
      { group: "", resource: bound.kind ?? "" },
      bound.name ?? "",
      `the UID in the bound object reference (${bound.uid}) does not match the UID in record. The object might have been deleted and then recreated`,
    );
  return target;
}

function invalidDuration(seconds: number, why: string): Error {
  return newInvalid({ group: "authentication.k8s.io", kind: "TokenRequest" }, "", [field.invalid("spec.expirationSeconds", seconds, why)]);
}
