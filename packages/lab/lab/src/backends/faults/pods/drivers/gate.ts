// Holds the new processes of Lenj's runtime before their execve.
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import type { Undo } from "./undo.js";

/** Each process waits until `prepare` has settled. */
export async function openGate(path: string, prepare: (message: string) => Promise<unknown>, undo: Undo): Promise<void> {
  const gate = createServer((socket) => {
    const open = (): void => void socket.destroy();
    socket.on("error", open).once("data", (message: Buffer) => void prepare(message.toString()).then(open, open));
  });
  mkdirSync(dirname(path), { recursive: true });
  await once(gate.listen(path), "listening");
  undo.add(() => void gate.close());
}
