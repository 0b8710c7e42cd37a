// A server that is starting has not read or created its roles yet. A denial then would send every component into backoff.
import type { Clock } from "@lenj/base";
import type { AuthorizationResult, Authorizer, AuthorizerAttributes } from "../ports.js";

/** After this time, a request is decided on the roles that the server has. */
const waitMsMax = 5_000;

const healthPaths = ["/healthz", "/livez", "/readyz"];

/**
 * Between `onStarting` and `onStarted`, a resource request that no authorizer decides waits, and is then decided again. A health check
 * is allowed, as the role system:public-info-viewer will allow it.
 */
export class StartupAuthorizer implements Authorizer {
  readonly #waiting = new Set<() => void>();
  #isStarting = false;

  constructor(
    private readonly authorizer: Authorizer,
    private readonly clock: Clock,
  ) {}

  onStarting(): void {
    this.#isStarting = true;
  }

  onStarted(): void {
    this.#isStarting = false;
    for (const wake of this.#waiting) wake();
  }

  authorize(attributes: AuthorizerAttributes, signal: AbortSignal): AuthorizationResult | Promise<AuthorizationResult> {
    const result = this.authorizer.authorize(attributes, signal);
    if (!this.#isStarting || !(attributes.isResourceRequest || healthPaths.includes(attributes.path))) return result;
    return Promise.resolve(result).then(async (early) => {
      if (early.decision !== "noOpinion") return early;
      if (!attributes.isResourceRequest) return { decision: "allow", reason: "" };
      if (this.#isStarting) await this.#wait();
      return this.authorizer.authorize(attributes, signal);
    });
  }

  #wait(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = this.clock.after(waitMsMax, wake);
      this.#waiting.add(wake);
    });
  }
}
