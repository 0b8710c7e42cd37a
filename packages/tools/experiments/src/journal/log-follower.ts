// Follows the log of one container across its restarts, and across outages of the API server and the kubelet.
//
// F1. Each line is delivered once: every request asks for the lines since the last, and skips those that are known.
import { type Clock, pause } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";

const [pauseMsMin, pauseMsMax] = [250, 4_000];

export interface FollowerOptions {
  /** Of the pod's log, with the container in its query. */
  readonly path: string;
  readonly sinceWallMs: number;
  readonly stream: (path: string, signal: AbortSignal) => Promise<AsyncIterable<string>>;
  readonly onLine: (wallMs: number, text: string) => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export class LogFollower {
  #status: corev1.ContainerStatus | undefined;
  /** The containers whose logs are complete. */
  readonly #read = new Set<string | undefined>([undefined]);
  /** The time of the newest line, and how many lines had it. */
  #cursor: { wallMs: number; count: number };
  #request: AbortController | undefined;

  constructor(
    readonly options: FollowerOptions,
    status: corev1.ContainerStatus,
  ) {
    this.#status = status;
    this.#cursor = { wallMs: options.sinceWallMs, count: 0 };
    void this.#run();
  }

  /** Undefined: the pod is gone, and what is on its way may still arrive. */
  update(status: corev1.ContainerStatus | undefined): void {
    // The stream from a node that has lost its power never ends.
    if (status !== undefined && status.containerID !== this.#status?.containerID) this.#request?.abort();
    this.#status = status;
  }

  async #run(): Promise<void> {
    const { clock, signal } = this.options;
    let pauseMs = pauseMsMin;
    for (; this.#status !== undefined && !signal.aborted; await pause(clock, pauseMs, signal)) {
      const { containerID, state, lastState } = this.#status;
      const endedID = lastState?.terminated?.containerID;
      if (!this.#read.has(endedID) && (await this.#copy("previous"))) this.#read.add(endedID);
      if (state?.waiting !== undefined || this.#read.has(containerID)) continue;
      const isCopied = await this.#copy("follow");
      if (isCopied && state?.terminated !== undefined) this.#read.add(containerID);
      pauseMs = isCopied ? pauseMsMin : Math.min(pauseMsMax, 2 * pauseMs);
    }
  }

  /** Resolves with whether the response has ended by itself. */
  async #copy(flag: "previous" | "follow"): Promise<boolean> {
    const { path, stream, signal } = this.options;
    this.#request = new AbortController();
    const known = { ...this.#cursor };
    const sinceTime = new Date(known.wallMs).toISOString().replace(/\.\d+/, "");
    let rest = "";
    try {
      const own = AbortSignal.any([signal, this.#request.signal]);
      for await (const chunk of await stream(`${path}&timestamps=true&sinceTime=${sinceTime}&${flag}=true`, own)) {
        const lines = (rest + chunk).split("\n");
        rest = lines.pop() ?? "";
        for (const line of lines) this.#onLine(line, known);
      }
      this.#onLine(rest, known);
      return true;
    } catch {
      // The next request continues where this one has ended.
      return false;
    }
  }

  #onLine(line: string, known: { readonly wallMs: number; count: number }): void {
    const [time = ""] = line.split(" ", 1);
    const wallMs = Date.parse(time);
    if (!(wallMs >= known.wallMs) || (wallMs === known.wallMs && known.count-- > 0)) return;
    if (wallMs > this.#cursor.wallMs) this.#cursor = { wallMs, count: 0 };
    if (wallMs === this.#cursor.wallMs) this.#cursor.count++;
    this.options.onLine(wallMs, line.slice(time.length + 1));
  }
}
