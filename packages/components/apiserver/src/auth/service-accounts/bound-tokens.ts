// A short check of the tokens of TokenRequest, for a browser. Unlike authenticator.ts, it has no legacy tokens, leeway or user extras.
import type { Clock } from "@lenj/base";
import { type JWTKey, verifyJWT } from "@lenj/component-base/jwt";
import type { ObjectReader } from "../ports.js";
import type { ServiceAccountAuthenticator } from "./authenticator.js";
import type { Claims } from "./token-keys.js";

export const checkBoundToken =
  (key: JWTKey, reader: ObjectReader, clock: Clock): ServiceAccountAuthenticator["check"] =>
  async (token, wanted, signal) => {
    const { sub = "", aud = [], exp = 0, "kubernetes.io": bound = {} } = (verifyJWT([key], token ?? "") ?? {}) as Claims;
    const { namespace, serviceaccount, pod, secret, node } = bound;
    const audiences = wanted.filter((audience) => [aud].flat().includes(audience));
    let isValid = audiences.length > 0 && exp * 1_000 > clock.wallMs();
    // Beside a pod, the node only says where the pod runs.
    for (const [resource, to] of Object.entries({
      serviceaccounts: serviceaccount,
      secrets: secret,
      ...(pod ? { pods: pod } : { nodes: node }),
    })) {
      if (!isValid || to === undefined) continue;
      const found = await reader.getFresh({ group: "", resource }, resource === "nodes" ? undefined : namespace, to.name ?? "", signal);
      isValid = found?.metadata?.uid === to.uid;
    }
    if (!isValid) return { outcome: "invalid", message: "invalid bearer token" };
    const groups = ["system:serviceaccounts", `system:serviceaccounts:${namespace}`, "system:authenticated"];
    return { outcome: "authenticated", user: { username: sub, uid: serviceaccount?.uid ?? "", groups }, audiences };
  };
