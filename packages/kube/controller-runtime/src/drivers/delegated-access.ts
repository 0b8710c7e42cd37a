// Authenticates and authorizes requests to a component's own server. Certificates are verified here; tokens and permissions by the api-server.
//
// Owns:  a cache of the api-server's reviews, so that frequent scrapes do not double its load.
// C1. A failed review denies the request and is not cached.
// Source: k8s.io/apiserver's delegating authentication and authorization; times: KubeletConfiguration authentication.webhook.cacheTTL, authorization.webhook.
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import type { Clock } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import type { authenticationv1, authorizationv1 } from "@lenj/proto/k8s";
import { LRUCache } from "lru-cache";

export interface Caller {
  readonly user: string;
  readonly groups: readonly string[];
  readonly uid?: string | undefined;
  readonly extra?: Readonly<Record<string, readonly string[]>> | undefined;
}

export interface Refusal {
  readonly code: 401 | 403;
  readonly text: string;
}

export interface AccessOptions {
  /** Treat requests without credentials as system:anonymous instead of rejecting them. */
  readonly allowAnonymous: boolean;
  /** Verify bearer tokens with TokenReview. If false, no token is accepted. */
  readonly reviewTokens: boolean;
}

const entriesMax = 1_000;
const tokenMs = 120_000;
const allowedMs = 300_000;
const refusedMs = 30_000;

export class DelegatedAccess {
  readonly #callers = new LRUCache<string, { readonly caller: Caller | undefined; readonly untilMs: number }>({ max: entriesMax });
  readonly #verdicts = new LRUCache<string, { readonly allowed: boolean; readonly untilMs: number }>({ max: entriesMax });

  constructor(
    readonly options: AccessOptions,
    readonly ports: { readonly client: ApiClient; readonly clock: Clock },
  ) {}

  /** For a server whose paths are non-resource URLs. Resolves with undefined if the request is allowed. */
  async refusal(request: IncomingMessage, path: string): Promise<Refusal | undefined> {
    const caller = await this.callerOf(request);
    if (caller === undefined) return { code: 401, text: "Unauthorized" };
    const verb = (request.method ?? "GET").toLowerCase();
    if (await this.isAllowed(caller, { nonResourceAttributes: { verb, path } })) return undefined;
    return { code: 403, text: `forbidden: User ${JSON.stringify(caller.user)} cannot ${verb} path ${JSON.stringify(path)}` };
  }

  async callerOf(request: IncomingMessage): Promise<Caller | undefined> {
    const known = ofCertificate(request.socket as TLSSocket);
    if (known !== undefined) return known;
    const token = /^Bearer +(\S+)$/i.exec(request.headers.authorization ?? "")?.[1];
    if (token !== undefined) return this.options.reviewTokens ? this.#ofToken(token) : undefined;
    if (!this.options.allowAnonymous || request.headers.authorization !== undefined) return undefined;
    return { user: "system:anonymous", groups: ["system:unauthenticated"] };
  }

  async #ofToken(token: string): Promise<Caller | undefined> {
    const { client, clock } = this.ports;
    const key = createHash("sha256").update(token).digest("base64");
    const kept = this.#callers.get(key);
    if (kept !== undefined && kept.untilMs > clock.monotonicMs()) return kept.caller;
    const review: authenticationv1.TokenReview = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token } };
    try {
      const { status } = await client.create(resources.tokenReviews, review);
      const caller = status?.authenticated === true ? ofUser(status.user) : undefined;
      this.#callers.set(key, { caller, untilMs: clock.monotonicMs() + tokenMs });
      return caller;
    } catch {
      return undefined; // C1.
    }
  }

  async isAllowed(caller: Caller, attributes: authorizationv1.SubjectAccessReviewSpec): Promise<boolean> {
    // Every api-server authorizes this group without looking; its own calls must not depend on calling it back.
    if (caller.groups.includes("system:masters")) return true;
    const { client, clock } = this.ports;
    const { user, groups, uid, extra } = caller;
    const spec: authorizationv1.SubjectAccessReviewSpec = {
      user,
      groups: [...groups],
      ...(uid !== undefined && { uid }),
      ...(extra !== undefined && { extra: Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, [...values]])) }),
      ...attributes,
    };
    const key = JSON.stringify(spec);
    const kept = this.#verdicts.get(key);
    if (kept !== undefined && kept.untilMs > clock.monotonicMs()) return kept.allowed;
    try {
      const review = { apiVersion: "authorization.k8s.io/v1", kind: "SubjectAccessReview", spec };
      const { status } = await client.create<authorizationv1.SubjectAccessReview>(resources.subjectAccessReviews, review);
      const allowed = status?.allowed === true;
      this.#verdicts.set(key, { allowed, untilMs: clock.monotonicMs() + (allowed ? allowedMs : refusedMs) });
      return allowed;
    } catch {
      return false; // C1.
    }
  }
}

function ofCertificate(socket: TLSSocket): Caller | undefined {
  if (!socket.authorized) return undefined;
  const { subject } = socket.getPeerCertificate() as { subject?: { CN?: string | string[]; O?: string | string[] } };
  const user = [subject?.CN ?? []].flat()[0];
  return user === undefined ? undefined : { user, groups: [...[subject?.O ?? []].flat(), "system:authenticated"] };
}

function ofUser(user: authenticationv1.UserInfo | undefined): Caller | undefined {
  if (user?.username === undefined || user.username === "") return undefined;
  return { user: user.username, groups: user.groups ?? [], uid: user.uid, extra: user.extra };
}
