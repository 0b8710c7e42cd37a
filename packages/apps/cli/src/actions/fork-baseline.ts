// Lets the next attempt use a fork that keeps running, if it can be shown to be as it was before the first. Otherwise it needs a rewind.
//
// Owns:  a connection to the fork's API and one to its supervisor.
import { messageOf, SystemClock, startDeadline } from "@lenj/base";
import { type Environment, openLabEnvironment } from "@lenj/experiments/drivers/environment";
import { createHostPorts } from "@lenj/experiments/drivers/host-ports";
import { ObjectBaseline } from "@lenj/experiments/reset/object-baseline";
import { problemsOf } from "@lenj/lab";
import { FileBaseline } from "@lenj/lab/backends";
import { connectLab, type Lab } from "@lenj/lab/drivers";

/** About as long as a rewind takes. */
const restoreMsMax = 10_000;

export class ForkBaseline {
  private constructor(
    readonly environment: Environment,
    readonly objects: ObjectBaseline,
    readonly files: FileBaseline,
  ) {}

  /** For a fork that has just started. If its state cannot be recorded, resolves with the reason. */
  static async record(fork: Lab, signal: AbortSignal): Promise<ForkBaseline | string> {
    const environment = await openLabEnvironment(fork, await connectLab(fork));
    const baseline = new ForkBaseline(environment, new ObjectBaseline(createHostPorts(environment, ".")), new FileBaseline(fork));
    return await withinLimit(signal, async (own) => {
      await baseline.objects.start(own);
      return baseline;
    }).catch(async (error: unknown) => {
      await baseline.close();
      signal.throwIfAborted();
      return `its objects cannot be listed (${messageOf(error)})`;
    });
  }

  /** Resolves with the reason if the fork needs a rewind. */
  async restore(signal: AbortSignal): Promise<string | undefined> {
    return await withinLimit(signal, (own) => this.#restore(own)).catch((error: unknown) => {
      signal.throwIfAborted();
      return `its cleanup failed (${messageOf(error)})`;
    });
  }

  async close(): Promise<void> {
    await this.objects.close();
    await this.environment.close();
  }

  async #restore(signal: AbortSignal): Promise<string | undefined> {
    const obstacle = this.objects.obstacle ?? this.files.findObstacle() ?? (await this.objects.restore(restoreMsMax, signal));
    if (obstacle !== undefined) return obstacle;
    const [status] = await Promise.all([this.environment.lab.status(), this.files.restore()]);
    const [problem] = problemsOf(status);
    if (problem !== undefined) return `it has a problem (${problem})`;
    return status.faults?.length ? "a fault is still in effect" : undefined;
  }
}

/** An API server that hangs must not hold up the rewind. */
function withinLimit<T>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const deadline = startDeadline(new SystemClock(), 2 * restoreMsMax);
  return work(AbortSignal.any([signal, deadline.signal])).finally(() => deadline.cancel());
}
