// The page's end of the data interface.
//
// Owns: the open calls.
// S1. Reads outlive a connection: `connect` sends them again.
// S2. A command is sent at most once. It fails if there is no connection, or if the connection ends before its result.
import type { Call, Channel, Command, Query, Reply, Request, Stream } from "./calls.js";

export type ConnectionState = "connecting" | "connected" | "lost";

export interface StreamListener<Item> {
  onItem(item: Item): void;
  /** The stream starts again: forget its earlier items. */
  onReset?(): void;
  onEnd?(error?: Error): void;
}

export interface RunningCommand<Result, Input> {
  /** Never settles after `cancel`. */
  readonly result: Promise<Result>;
  readonly send: (input: Input) => void;
  readonly cancel: () => void;
}

interface OpenCall {
  request: Request;
  readonly listener: StreamListener<unknown>;
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

export class DataSource {
  readonly #open = new Map<number, OpenCall>();
  readonly #stateListeners = new Set<(state: ConnectionState) => void>();
  #state: ConnectionState = "connecting";
  #send: ((request: Request) => void) | undefined;
  #lastId = 0;

  /** Call it for each new Dispatcher at the other end. Late replies of the previous one are ignored. */
  connect(send: (request: Request) => void): void {
    this.#failCommands();
    this.#send = send;
    const reads = [...this.#open.values()];
    this.#open.clear();
    for (const call of reads) {
      call.request = { ...call.request, id: ++this.#lastId };
      this.#open.set(call.request.id, call);
      call.listener.onReset?.();
      send(call.request);
    }
    this.#setState("connected");
  }

  disconnect(): void {
    this.#send = undefined;
    this.#failCommands();
    this.#setState("lost");
  }

  receive(reply: Reply): void {
    const call = this.#open.get(reply.id);
    if (reply.type === "item") return call?.listener.onItem(reply.value);
    this.#open.delete(reply.id);
    if (reply.type === "error") call?.reject(new Error(reply.message));
    else call?.resolve(reply.value as never);
  }

  /** Calls `listener` at once and on each change. */
  onState(listener: (state: ConnectionState) => void): () => void {
    this.#stateListeners.add(listener);
    listener(this.#state);
    return () => this.#stateListeners.delete(listener);
  }

  query<Params, Result>(query: Query<Params, Result>, params: NoInfer<Params>): Promise<Result> {
    return this.#call(query, params).result;
  }

  /** Returns a function that ends the subscription. */
  subscribe<Params, Item>(stream: Stream<Params, Item>, params: NoInfer<Params>, listener: StreamListener<Item>): () => void {
    const { result, cancel } = this.#call(stream, params, listener);
    result.then(
      () => listener.onEnd?.(),
      (error: Error) => listener.onEnd?.(error),
    );
    return cancel;
  }

  command<Params, Result>(command: Command<Params, Result>, params: NoInfer<Params>): Promise<Result> {
    return this.#call(command, params).result;
  }

  /** Starts a command that has output or input while it runs. */
  start<Params, Result, Item, Input>(
    command: Command<Params, Result, Item, Input>,
    params: NoInfer<Params>,
    onItem: (item: Item) => void,
  ): RunningCommand<Result, Input> {
    return this.#call(command, params, { onItem });
  }

  #call<Params, Result, Item, Input>(
    { channel, name }: Call<Channel, Params, Result, Item, Input>,
    params: Params,
    listener: StreamListener<Item> = { onItem: () => {} },
  ): RunningCommand<Result, Input> {
    let call: OpenCall;
    const result = new Promise<Result>((resolve, reject) => {
      call = { request: { channel, id: ++this.#lastId, type: "call", name, params }, listener, resolve, reject };
      if (channel === "command" && this.#send === undefined) throw new Error("Not connected to the cluster. Nothing was changed.");
      this.#open.set(call.request.id, call);
      this.#send?.(call.request);
    });
    return {
      result,
      send: (value) => {
        if (this.#open.has(call.request.id)) this.#send?.({ channel, id: call.request.id, type: "input", value });
      },
      cancel: () => {
        if (this.#open.delete(call.request.id)) this.#send?.({ channel, id: call.request.id, type: "cancel" });
      },
    };
  }

  #failCommands(): void {
    const message = "The connection to the cluster ended before the command did. It may have taken effect.";
    for (const [id, { request }] of this.#open) if (request.channel === "command") this.receive({ id, type: "error", message });
  }

  #setState(state: ConnectionState): void {
    this.#state = state;
    for (const listener of this.#stateListeners) listener(state);
  }
}
