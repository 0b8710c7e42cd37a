import { whenAborted } from "@lenj/base";
import { defineCommand, defineQuery, defineStream, isRequest, type Request } from "./calls.js";
import { Dispatcher, handle } from "./dispatcher.js";
import { DataSource } from "./source.js";

const ticks = defineStream<string, string>("ticks");
const shell = defineCommand<string, number, string, string>("shell");
const asJSON = <T>(message: T): T => JSON.parse(JSON.stringify(message)) as T;

function connect(source: DataSource) {
  const seen = { requests: [] as Request[], signals: [] as AbortSignal[], emit: (_: string): void => {} };
  const handlers = [
    handle(ticks, (first, { signal, emit }) => {
      seen.signals.push(signal);
      (seen.emit = emit)(first);
      return whenAborted(signal);
    }),
    handle(shell, (prompt, { signal, emit, onInput }) => {
      seen.signals.push(signal);
      return new Promise<number>((resolve) => onInput((line) => (line === "exit" ? resolve(3) : emit(prompt + line))));
    }),
  ];
  const dispatcher = new Dispatcher(handlers, (reply) => source.receive(asJSON(reply)));
  source.connect((request) => {
    seen.requests.push(request);
    dispatcher.receive(asJSON(request));
  });
  return { seen, dispatcher };
}

describe("the data interface", () => {
  let source: DataSource;
  let items: string[];
  const onItem = (item: string): unknown => items.push(item);
  beforeEach(() => {
    [source, items] = [new DataSource(), []];
  });

  it("sends a command's call, input and cancellation on the command channel", async () => {
    const { seen } = connect(source);
    const running = source.start(shell, "$ ", onItem);
    for (const line of ["ls", "exit"]) running.send(line);
    expect([await running.result, items]).toEqual([3, ["$ ls"]]);
    source.start(shell, "", onItem).cancel();
    expect(seen.requests).toMatchObject(["call", "input", "input", "call", "cancel"].map((type) => ({ channel: "command", type })));
    expect(seen.signals.map(({ aborted }) => aborted)).toEqual([true, true]);
  });

  it("cannot start, feed or cancel a command on the read channel", async () => {
    const { dispatcher, seen } = connect(source);
    source.start(shell, "", onItem);
    const id = Number(seen.requests[0]?.id);
    dispatcher.receive({ channel: "read", id, type: "input", value: "ls" });
    dispatcher.receive({ channel: "read", id, type: "cancel" });
    await expect(source.query(defineQuery("shell"), "")).rejects.toThrow('Unknown read request "shell"');
    expect([items, seen.signals.map(({ aborted }) => aborted)]).toEqual([[], [false]]);
  });

  it("restarts streams on a new connection, but never repeats a command", async () => {
    const old = connect(source);
    const unsubscribe = source.subscribe(ticks, "first", { onItem, onReset: () => onItem("reset") });
    const { result } = source.start(shell, "", onItem);
    source.disconnect();
    await expect(result).rejects.toThrow("It may have taken effect");
    await expect(source.start(shell, "", onItem).result).rejects.toThrow("Nothing was changed");
    const { seen } = connect(source);
    old.seen.emit("late");
    expect(items).toEqual(["first", "reset", "first"]);
    expect(seen.requests).toMatchObject([{ name: "ticks" }]);
    unsubscribe();
    old.dispatcher.close();
    expect([...old.seen.signals, ...seen.signals].map(({ aborted }) => aborted)).toEqual([true, true, true]);
  });

  it.each([null, 1, {}, { channel: "read", id: "1", type: "cancel" }, { channel: "read", id: 1, type: "call" }])("rejects %j", (message) =>
    expect(isRequest(message)).toBe(false),
  );
});
