// The serving end of the data interface, for one page.
//
// Owns: the running calls. A call's signal aborts when it ends, is cancelled, or the dispatcher closes.
import { messageOf } from "@lenj/base";
import type { Call, Channel, Reply, Request } from "./calls.js";

export interface CallContext<Item, Input = never> {
  readonly signal: AbortSignal;
  readonly emit: (item: Item) => void;
  /** Call it before the handler's first `await`, or input is lost. */
  readonly onInput: (listener: (input: Input) => void) => void;
}

export interface Handler<C extends Channel = Channel> {
  readonly channel: C;
  readonly name: string;
  readonly run: (params: never, context: CallContext<unknown>) => unknown;
}

/** A stream ends when `run` resolves. */
export function handle<C extends Channel, Params, Result, Item, Input>(
  { channel, name }: Call<C, Params, Result, Item, Input>,
  run: NoInfer<(params: Params, context: CallContext<Item, Input>) => Result | Promise<Result>>,
): Handler<C> {
  return { channel, name, run };
}

interface RunningCall {
  readonly channel: Channel;
  readonly name: string;
  readonly stop: AbortController;
  onInput?: (input: never) => void;
}

export class Dispatcher {
  readonly #running = new Map<number, RunningCall>();

  constructor(
    readonly handlers: readonly Handler[],
    readonly send: (reply: Reply) => void,
  ) {}

  /** The names of the calls that have not ended. */
  get runningNames(): string[] {
    return [...this.#running.values()].map(({ name }) => name);
  }

  receive(request: Request): void {
    const running = this.#running.get(request.id);
    if (running !== undefined && running.channel !== request.channel) return;
    if (request.type === "input") return running?.onInput?.(request.value as never);
    running?.stop.abort();
    if (request.type === "call") void this.#run(request);
  }

  close(): void {
    for (const { stop } of this.#running.values()) stop.abort();
  }

  async #run({ channel, id, name, params }: Request & { type: "call" }): Promise<void> {
    const call: RunningCall = { channel, name, stop: new AbortController() };
    const { signal } = call.stop;
    const reply = (message: Reply): void => (signal.aborted ? undefined : this.send(message));
    this.#running.set(id, call);
    signal.addEventListener("abort", () => this.#running.delete(id));
    try {
      const handler = this.handlers.find((one) => one.channel === channel && one.name === name);
      if (handler === undefined) throw new Error(`Unknown ${channel} request ${JSON.stringify(name)}`);
      const value = await handler.run(params as never, {
        signal,
        emit: (item) => reply({ id, type: "item", value: item }),
        onInput: (listener) => (call.onInput = listener),
      });
      reply({ id, type: "result", value });
    } catch (error) {
      reply({ id, type: "error", message: messageOf(error) });
    } finally {
      call.stop.abort();
    }
  }
}
