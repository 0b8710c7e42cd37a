// A cluster that a program under `lenj run` creates must have its ports on the host, so `lenj run` creates it there in the program's place.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { messageOf } from "@lenj/base";

/** It is set for the programs under `lenj run`. */
export const hostSocketVariable = "LENJ_RUN_SOCKET";

/** Of Node.js. */
interface HostCommand {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  readonly input: string;
}

/** A part of its standard error, or at last its exit code. */
type Report = string | number;

/** `complete` runs after each command, before its caller goes on. */
export async function serveHostCommands(path: string, complete: () => Promise<void>): Promise<Server> {
  const serve = async (socket: Socket): Promise<void> => {
    const report = (one: Report): boolean => socket.write(`${JSON.stringify(one)}\n`);
    try {
      const [line] = await once(createInterface(socket), "line");
      const { args, env, cwd, input } = JSON.parse(line) as HostCommand;
      const child = spawn(process.execPath, args, { env, cwd, stdio: ["pipe", "ignore", "pipe"] });
      socket.once("close", () => child.kill());
      child.stdin.on("error", () => {}).end(input);
      child.stderr.setEncoding("utf8").on("data", report);
      const [code] = await once(child, "close");
      await complete();
      report(code ?? 1);
    } catch (error) {
      report(`${messageOf(error)}\n`);
    }
    socket.end();
  };
  const server = createServer((socket) => void serve(socket.on("error", () => socket.destroy()))).listen(path);
  await once(server, "listening");
  return server;
}

/** Runs this process's command line again on the host, with further arguments. Resolves with its exit code. */
export async function repeatOnHost(path: string, more: readonly string[], input: string): Promise<number> {
  const env = { ...process.env, [hostSocketVariable]: undefined };
  const command: HostCommand = { args: [...process.argv.slice(1), ...more], env, cwd: process.cwd(), input };
  const socket = connect(path);
  await once(socket, "connect").catch((cause: unknown) => {
    throw new Error("the `lenj run` that started this command has ended", { cause });
  });
  socket.write(`${JSON.stringify(command)}\n`);
  for await (const line of createInterface(socket)) {
    const report = JSON.parse(line) as Report;
    if (typeof report === "number") return report;
    process.stderr.write(report);
  }
  return 1;
}
