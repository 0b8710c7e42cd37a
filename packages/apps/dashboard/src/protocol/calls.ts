// The data interface between the page and a cluster. Every message is JSON, so it crosses a WebSocket and a worker's port alike.
//
// P1. A request on the "read" channel never changes the cluster. Everything that can, including the input and the cancellation of a
//     running command, is on the "command" channel. The playground records that channel to replay a session.
// P2. A call gets any number of "item" replies and then one "result" or "error". A cancelled call gets no further replies.

export type Channel = "read" | "command";

export interface Call<C extends Channel, Params, Result, Item, Input> {
  readonly channel: C;
  readonly name: string;
  /** Never set. It only carries the types. */
  readonly types?: { readonly params: Params; readonly result: Result; readonly item: Item; readonly input: Input };
}

export type Query<Params, Result> = Call<"read", Params, Result, never, never>;
export type Stream<Params, Item> = Call<"read", Params, void, Item, never>;
export type Command<Params, Result, Item = never, Input = never> = Call<"command", Params, Result, Item, Input>;
export type NoParams = Readonly<Record<string, never>>;

export const defineQuery = <Params, Result>(name: string): Query<Params, Result> => ({ channel: "read", name });
/** A stream starts with the current state, because it is started again after a lost connection. */
export const defineStream = <Params, Item>(name: string): Stream<Params, Item> => ({ channel: "read", name });
export const defineCommand = <Params, Result, Item = never, Input = never>(name: string): Command<Params, Result, Item, Input> => ({
  channel: "command",
  name,
});

export type Request = { readonly channel: Channel; readonly id: number } & (
  | { readonly type: "call"; readonly name: string; readonly params: unknown }
  | { readonly type: "input"; readonly value: unknown }
  | { readonly type: "cancel" }
);

export type Reply = { readonly id: number } & (
  | { readonly type: "item" | "result"; readonly value?: unknown }
  | { readonly type: "error"; readonly message: string }
);

/** The code with which the server closes a WebSocket when the lab has started again. IANA lists it as "Service Restart". */
export const serviceRestart = 1012;

export function isRequest(value: unknown): value is Request {
  const { channel, id, type, name } = (value ?? {}) as Record<string, unknown>;
  const isKnownType = type === "call" ? typeof name === "string" : type === "input" || type === "cancel";
  return (channel === "read" || channel === "command") && Number.isSafeInteger(id) && isKnownType;
}
