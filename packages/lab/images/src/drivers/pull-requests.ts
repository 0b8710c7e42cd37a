// Pulls that the lab's registry hands to the helper on the host, which can reach other registries.
//
// Owns:  the pending requests. The helper's connection is its life: it exits when the supervisor does.
// W1. Each request is looked up by itself, with its own credentials, so it sees every push that preceded it. Downloads are shared.
// W2. A request has no time limit: the pod stays in Pulling while the download makes progress.
import type { Descriptor } from "./image-store.js";

/** Credentials from a pod's imagePullSecrets. */
export interface PodCredentials {
  readonly username: string;
  readonly password: string;
}

export interface PullRequest {
  /** Full name, with either a tag or a digest. */
  readonly name: string;
  readonly login?: PodCredentials | undefined;
}

/** "unreachable": the registry said nothing about the name. "disabled": no helper runs, so nobody was asked. */
export type PullFailure = "not-found" | "denied" | "unreachable" | "failed" | "disabled";

export type PullResult = { readonly manifest: Descriptor } | { readonly failure: PullFailure; readonly message: string };

/** Further requests fail, and their kubelets retry. */
const pendingMax = 1_000;

export class PullRequestQueue {
  readonly #pending = new Map<string, (result: PullResult) => void>();
  #send: ((request: PullRequest & { id: string }) => void) | undefined;
  #count = 0;

  /** Sends all further requests to a helper. Returns the function that detaches it, which fails the pending pulls. */
  attach(send: (request: PullRequest & { id: string }) => void): () => void {
    this.#send = send;
    return () => {
      if (this.#send !== send) return;
      this.#send = undefined;
      for (const id of this.#pending.keys()) this.resolve(id, { failure: "failed", message: "the lab's image helper has exited" });
    };
  }

  /** Completes a request with the helper's result. */
  resolve(id: string, result: PullResult): void {
    this.#pending.get(id)?.(result);
    this.#pending.delete(id);
  }

  async want(request: PullRequest): Promise<PullResult> {
    const send = this.#send;
    if (send === undefined) return { failure: "disabled", message: "" };
    if (this.#pending.size >= pendingMax) return { failure: "failed", message: `the lab is already running ${pendingMax} pulls` };
    const id = String(++this.#count);
    return new Promise((resolve) => {
      this.#pending.set(id, resolve);
      send({ id, ...request });
    });
  }
}
