// One request on its way through the server, whichever front it came through: what came in, and what each stage found out about it for
// the stages behind it.
import { type AuditNotes, unaudited } from "../audit/notes.js";
import type { AuthorizerAttributes, Credentials, UserInfo } from "../auth/ports.js";
import { isSelecting, type RequestInfo } from "../core/request-info.js";
import { Warnings } from "../core/warnings.js";
import type { Impersonation } from "./impersonation.js";
import type { InterceptedRequest } from "./interception.js";
import type { Timing } from "./timing.js";

/** What a front reads off a request before anything is decided. */
export interface Arrival {
  readonly info: RequestInfo;
  /** HTTP method. A call of gRPC has that of the same request over REST. */
  readonly method: string;
  /** Path and query. */
  readonly uri: string;
  readonly userAgent: string;
  readonly remoteAddress: string;
  readonly credentials: Credentials;
  readonly fieldSelector?: string | undefined;
  readonly labelSelector?: string | undefined;
  /** The client asks to speak another protocol on its connection. */
  readonly isUpgrade: boolean;
  /** For metrics: "All", or "". */
  readonly dryRun: string;
  /** A deadline of the client's own; the Error for one that cannot be read. */
  readonly timeoutMs?: number | Error | undefined;
  /** Aborted when the client went away. */
  readonly signal: AbortSignal;
  /** Aborts `signal` when the time of the request is over. Where it is absent, the pipeline has a signal of its own for that. */
  readonly expire?: ((reason: Error) => void) | undefined;
}

/** Until it is known who asks. */
const nobody: UserInfo = { username: "", groups: [] };
const longRunningSubresources = new Set(["attach", "exec", "proxy", "log", "portforward"]);

export class RequestRecord {
  readonly warnings = new Warnings();
  /** Whom the credentials prove. */
  user: UserInfo = nobody;
  /** In whose name the request acts: `user`, unless that one impersonates another. */
  actor: UserInfo = nobody;
  impersonation: Impersonation | undefined;
  seat: Seat | undefined;
  /** Set for watches, and for all resource requests while there is an interceptor. */
  intercepted: InterceptedRequest | undefined;
  /** Decided in `answerBegins`. The front then resets the stream instead of responding. */
  isResponseDropped = false;
  audit: AuditNotes = unaudited;
  /** Asks whether the actor may do something else to the same object, too; the pipeline sets it. Throws StatusError Forbidden. */
  authorize: (verb: string) => Promise<void> = () => Promise.resolve();
  /** The server has what the request is addressed to. */
  hasEndpoint = false;
  /** The endpoint is in a deprecated version. */
  isDeprecated = false;
  /** Of the answer, once it has begun. */
  code: number | undefined;
  /** The server refused or ended the request to protect itself. */
  isTerminated = false;
  #onAnswer: (() => void) | undefined;

  constructor(
    readonly arrival: Arrival,
    readonly auditID: string,
    readonly receivedWallMs: number,
    readonly timing: Timing,
  ) {}

  /** Watches, logs and connections: they have no deadline, and many may be open. */
  get isLongRunning(): boolean {
    const { info } = this.arrival;
    return info.verb === "watch" || info.verb === "proxy" || (info.isResourceRequest && longRunningSubresources.has(info.subresource));
  }

  get isMutating(): boolean {
    const { verb } = this.arrival.info;
    return verb !== "get" && verb !== "list" && verb !== "watch" && verb !== "head";
  }

  /** What the authorisers are asked, for `user` instead of the actor where given. */
  attributesFor(user: UserInfo): AuthorizerAttributes {
    const { info, fieldSelector, labelSelector } = this.arrival;
    const { verb, isResourceRequest, apiGroup, apiVersion, resource, subresource, namespace, name, path } = info;
    const selectors = isSelecting(info) ? { fieldSelector, labelSelector } : {};
    return {
      user,
      verb,
      isResourceRequest,
      apiGroup,
      apiVersion,
      resource,
      subresource,
      namespace,
      name,
      path,
      ...selectors,
    };
  }

  /** A front calls this with the answer's code just before its first byte; the first call counts. */
  answerBegins(code: number): void {
    if (this.code !== undefined) return;
    this.code = code;
    if (this.intercepted !== undefined && !this.isLongRunning)
      this.isResponseDropped = this.intercepted.beforeResponse.map((decide) => decide(code)).includes("drop");
    this.#onAnswer?.();
  }

  /** At most one listener. */
  onAnswer(listener: () => void): void {
    this.#onAnswer = listener;
  }

  /** Headers of every answer; over gRPC its initial metadata. */
  get answerHeaders(): Readonly<Record<string, string>> {
    return { "audit-id": this.auditID, ...this.seat?.headers };
  }
}

/** A request's right to be worked on. */
export interface Seat {
  /** For the answer, whatever it is. */
  readonly headers: Readonly<Record<string, string>>;
  release(): void;
}
