// Tokens with which a new node introduces itself: secrets of kube-system that `lenj token create` and `kubeadm token create` make.
//
// B1. Whoever shows one is nobody but system:bootstrap:<id>, in groups that begin with system:bootstrappers.
// Source: plugin/pkg/auth/authenticator/token/bootstrap; k8s.io/cluster-bootstrap.
import { createHash, timingSafeEqual } from "node:crypto";
import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { Authenticator, KubeObject, ObjectReader } from "../ports.js";

const tokenType = "bootstrap.kubernetes.io/token";
const tokenPattern = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const commonGroup = "system:bootstrappers";
const groupPattern = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;

export function bootstrapTokenAuthenticator(reader: Pick<ObjectReader, "get">, clock: Pick<Clock, "wallMs">): Authenticator {
  return {
    authenticate: ({ bearerToken }) => {
      const [, id, secret] = tokenPattern.exec(bearerToken ?? "") ?? [];
      if (id === undefined || secret === undefined) return { outcome: "none" };
      const found = reader.get<KubeObject & corev1.Secret>({ group: "", resource: "secrets" }, "kube-system", `bootstrap-token-${id}`);
      const groups = found === undefined ? undefined : groupsOf(found, { id, secret }, clock.wallMs());
      if (groups === undefined) return { outcome: "none" };
      return { outcome: "authenticated", user: { username: `system:bootstrap:${id}`, groups: [...groups, "system:authenticated"] } };
    },
  };
}

/** Undefined: the secret does not vouch for the token. */
function groupsOf(
  { type, metadata, data }: corev1.Secret,
  token: { readonly id: string; readonly secret: string },
  nowMs: number,
): readonly string[] | undefined {
  const read = (key: string): string => Buffer.from(data?.[key] ?? "", "base64").toString();
  if (type !== tokenType || metadata?.deletionTimestamp !== undefined) return undefined;
  if (read("token-id") !== token.id || !isSame(read("token-secret"), token.secret)) return undefined;
  const expiration = read("expiration");
  if (expiration !== "" && !(Date.parse(expiration) > nowMs)) return undefined;
  if (read("usage-bootstrap-authentication") !== "true") return undefined;
  const extra = read("auth-extra-groups").split(",").filter(Boolean);
  return extra.every((group) => groupPattern.test(group)) ? [...new Set([commonGroup, ...extra])].sort() : undefined;
}

/** How long it takes tells nothing about where they differ. */
function isSame(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
