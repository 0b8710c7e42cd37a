// Deletes the ResourceSlices of DRA drivers that have left this node, so that no pod is scheduled for their devices.
//
// D1. At the start no driver has registered yet, and none may come back: all of the node's slices go, and drivers publish theirs again.
// D2. A driver that comes back in time, as in an update, keeps its slices.
// Source: pkg/kubelet/cm/dra/plugin/dra_plugin_manager.go.
import { type Clock, ignoring, type Logger, Notifier, type TaskGroup } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";

const patienceMs = 30_000;
const retryMsMin = 1_000;
const retryMsMax = 5 * 60_000;

/** Stands for all of them. */
const everyDriver = "";

export class DeviceSlices {
  readonly #changed = new Notifier();
  /** When the slices of a driver go. */
  readonly #due = new Map<string, number>([[everyDriver, 0]]);

  constructor(
    readonly options: { readonly client: ApiClient; readonly clock: Clock; readonly logger: Logger; readonly nodeName: string },
  ) {}

  onRegistered(driver: string): void {
    this.#due.delete(driver);
  }

  onGone(driver: string): void {
    if (this.#due.has(driver)) return;
    this.#due.set(driver, this.options.clock.monotonicMs() + patienceMs);
    this.#changed.notify();
  }

  start(tasks: TaskGroup): void {
    const { clock, logger } = this.options;
    tasks.run("device slices", async (signal) => {
      let retryMs = retryMsMin;
      while (!signal.aborted) {
        const nowMs = clock.monotonicMs();
        const driver = [...this.#due].find(([, atMs]) => atMs <= nowMs)?.[0];
        if (driver === undefined) {
          const nextMs = Math.min(...this.#due.values());
          await this.#changed.wait(clock, Number.isFinite(nextMs) ? nextMs - nowMs : undefined, signal);
          continue;
        }
        try {
          await this.#remove(driver, signal);
          this.#due.delete(driver);
          retryMs = retryMsMin;
        } catch (error) {
          if (signal.aborted) return;
          logger.debug("Failed to delete the ResourceSlices of a DRA driver, will retry", { driver, error: (error as Error).message });
          await this.#changed.wait(clock, retryMs, signal);
          retryMs = Math.min(retryMs * 2, retryMsMax);
        }
      }
    });
  }

  async #remove(driver: string, signal: AbortSignal): Promise<void> {
    const fieldSelector = `spec.nodeName=${this.options.nodeName}${driver === everyDriver ? "" : `,spec.driver=${driver}`}`;
    await this.options.client.deleteCollection(resources.resourceSlices, { fieldSelector }, { signal }).catch(ignoring(isNotFound));
  }
}
