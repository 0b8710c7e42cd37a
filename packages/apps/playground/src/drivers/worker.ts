// The entry point of the web worker.
import { messageOf, SystemClock } from "@lenj/base";
import type { Content } from "../session/home.js";
import { startSession } from "../session/session.js";
import { Host } from "../worker/host.js";
import type { PageMessage, Start, WorkerMessage } from "../worker/messages.js";

/** page/boot.ts defines it before this bundle. */
declare const lenjContent: Content;
declare function postMessage(message: WorkerMessage): void;
declare function addEventListener(type: "message", listener: (event: { readonly data: PageMessage }) => void): void;

const early: PageMessage[] = [];
let host: Host | undefined;

async function run(start: Start): Promise<void> {
  const { seed, files } = start.recording;
  const session = await startSession({ seed, files, content: lenjContent, allowsCode: start.allowsCode });
  host = new Host(session, start, new SystemClock(), (message) => postMessage(message));
  for (const message of early.splice(0)) host.receive(message);
  await host.run();
}

addEventListener("message", ({ data }) => {
  if (data.type === "start") run(data).catch((error: unknown) => postMessage({ type: "failure", message: messageOf(error) }));
  else if (host === undefined) early.push(data);
  else host.receive(data);
});
