// Static pods: the files of --pod-manifest-path.
//
// Owns:  the pods read from there. Their images at the api-server are mirror-pods.ts's.
// S1. A file's pod has the same UID as long as the file has the same content, so a kubelet restart changes nothing.
// S2. An invalid manifest is logged once per error, and does not affect other pods.
// Source: pkg/kubelet/config/file.go.
import { type FSWatcher, watch } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { attempt, type Clock, delay, type Logger, pause, type TaskGroup } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { StaticPodSource } from "../../kubelet-ports.js";
import { podKey, podUID } from "../core/identity.js";

export interface StaticPodsOptions {
  readonly path: string;
  readonly intervalMs: number;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Between the first sign of a change and reading the files. */
const settleMs = 200;

function watchQuietly(path: string, onChange: () => void): FSWatcher | undefined {
  return attempt(() => watch(path, onChange).on("error", () => undefined));
}

type Handler = Parameters<StaticPodSource["start"]>[1];

export class StaticPods implements StaticPodSource {
  /** By UID, in the order in which they came. */
  readonly #pods = new Map<string, corev1.Pod>();
  /** File → why it was refused last. */
  readonly #refused = new Map<string, string>();
  #hasRead = false;

  constructor(readonly options: StaticPodsOptions) {}

  get hasSynced(): boolean {
    return this.#hasRead || this.options.path === "";
  }

  all(): corev1.Pod[] {
    return [...this.#pods.values()];
  }

  start(tasks: TaskGroup, handler: Handler): void {
    if (this.options.path === "") return;
    tasks.run("static pods", async (signal) => {
      while (!signal.aborted) {
        const changed = new AbortController();
        // Watched before it is read, so that no change falls between. Where it cannot be watched, time brings us back.
        const watcher = watchQuietly(this.options.path, () => changed.abort(new Error("A file changed")));
        await this.#look(handler).catch((error: unknown) =>
          this.options.logger.warn("Reading static pods failed", { path: this.options.path, error: (error as Error).message }),
        );
        await delay(this.options.clock, this.options.intervalMs, AbortSignal.any([signal, changed.signal])).catch(() => undefined);
        watcher?.close();
        // Editors write in several steps.
        await pause(this.options.clock, settleMs, signal);
      }
    });
  }

  async #look(handler: Handler): Promise<void> {
    const found = new Map<string, corev1.Pod>();
    const files = await this.#files();
    for (const file of files) {
      try {
        // Large, and of use only to nodes with static pods.
        const { readStaticPod } = await import("./manifest-reader.js");
        const pod = await readStaticPod(file, this.options.nodeName);
        // Of files that name the same pod, such as an editor's backup, the last one counts.
        for (const [uid, other] of found) if (podKey(other) === podKey(pod)) found.delete(uid);
        found.set(podUID(pod), pod);
        this.#refused.delete(file);
      } catch (error) {
        this.#refuse(file, (error as Error).message);
        // The file may be half-written. The previous pod keeps running until the file is valid again or removed.
        for (const [uid, pod] of this.#pods) if (pod.metadata?.annotations?.["lenj.dev/manifest"] === file) found.set(uid, pod);
      }
    }
    for (const file of this.#refused.keys()) if (!files.includes(file)) this.#refused.delete(file);
    for (const [uid, pod] of this.#pods) {
      if (found.has(uid)) continue;
      this.#pods.delete(uid);
      handler.onGone(uid);
      this.options.logger.info("Static pod manifest was removed", { pod: podKey(pod) });
    }
    for (const [uid, pod] of found) {
      if (this.#pods.has(uid)) continue;
      this.#pods.set(uid, pod);
      handler.onPod(pod);
    }
    this.#hasRead = true;
  }

  #refuse(file: string, reason: string): void {
    if (this.#refused.get(file) === reason) return;
    this.#refused.set(file, reason);
    this.options.logger.warn("Invalid static pod manifest", { file, error: reason });
  }

  async #files(): Promise<string[]> {
    const { path } = this.options;
    const status = await stat(path).catch(() => undefined);
    if (status === undefined) return [];
    if (!status.isDirectory()) return [path];
    const entries = await readdir(path, { withFileTypes: true });
    return entries
      .filter((entry) => !entry.isDirectory() && !entry.name.startsWith("."))
      .map((entry) => join(path, entry.name))
      .sort();
  }
}
