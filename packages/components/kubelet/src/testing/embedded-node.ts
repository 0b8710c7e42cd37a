// The embedded runtime of a test's node, with a registry of its own beside it. Both are processes of another package:
// what joins them here is the wire, as everywhere.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, openSync } from "node:fs";
import { join } from "node:path";
import { programFile, programOf } from "@lenj/base/programs";
import { eventually } from "@lenj/base/testing";

/** An image with busybox in it, as the registry names it. */
export const embeddedTestImage = "127.0.0.1:5000/test/busybox:1";

/** An image in a registry that requires credentials, and those credentials. */
export const privateTestImage = { name: "127.0.0.1:5001/test/busybox:1", username: "alice", password: "open sesame" };

/**
 * Starts both below `directory`; resolves with the runtime's socket. Needs to run inside a node sandbox, with which both end.
 * A runtime that ends is started again half a second later.
 */
export async function startEmbeddedRuntime(directory: string): Promise<string> {
  const registry = spawn(process.execPath, [programFile("runtime/dist/testing/registry-process.js")], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  // It speaks when it serves.
  await once(registry.stdout, "data");
  const socket = join(directory, "runtime.sock");
  const flags = [`--listen=unix://${socket}`, `--root=${directory}/runtime`, "--state=/run/lenj-runtime"];
  const log = openSync(join(directory, "runtime.log"), "a");
  const run = (): unknown =>
    spawn(process.execPath, [programOf("runtime"), ...flags], { stdio: ["ignore", log, log] }).once("exit", () => setTimeout(run, 500));
  run();
  await eventually("the embedded runtime's socket", () => existsSync(socket));
  return `unix://${socket}`;
}
