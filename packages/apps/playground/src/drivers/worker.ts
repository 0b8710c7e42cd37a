// The entry point of the web worker.
import { messageOf, SystemClock } from "@lenj/base";
import { type Checkpoint, startPlayer } from "../replay/player.js";
import type { Content } from "../session/home.js";
import { Host } from "../worker/host.js";
import type { PageMessage, Start, WorkerMessage } from "../worker/messages.js";

/** page/boot.ts defines it before this bundle. */
declare const lenjContent: Content;
declare function postMessage(message: WorkerMessage): void;
declare function addEventListener(type: "message", listener: (event: { readonly data: PageMessage }) => void): void;

const early: PageMessage[] = [];
let host: Host | undefined;

// A container's JavaScript must not reach the checkpoints of other sessions, neither itself nor through another worker.
for (let scope: object | null = globalThis; scope !== null; scope = Reflect.getPrototypeOf(scope))
  for (const name of ["indexedDB", "Worker"]) Reflect.deleteProperty(scope, name);

async function run({ recording, allowsCode, target }: Start, checkpoint: Checkpoint | undefined): Promise<void> {
  const player = await startPlayer(recording, { content: lenjContent, allowsCode }, checkpoint);
  host = new Host(player, target, new SystemClock(), (message) => postMessage(message));
  for (const message of early.splice(0)) host.receive(message);
  await host.run();
}

addEventListener("message", ({ data }) => {
  if (data.type === "start")
    run(data, data.checkpoint).catch((error: unknown) => postMessage({ type: "failure", message: messageOf(error) }));
  else if (host === undefined) early.push(data);
  else host.receive(data);
});
