// A Compose lab has no supervisor, so each session gets a detached process that injects, times and undoes its faults.
//
// Owns:  that process. It exits when its command has gone and every fault is undone, or when the lab's state directory is removed.
import { spawn } from "node:child_process";
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { SystemClock } from "@lenj/base";
import { programFile } from "@lenj/base/programs";
import type { RequestParameters, Session } from "../../../api/drivers/control-client.js";
import { EventLog } from "../../../events/drivers/event-log.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { FaultKeeper, type LabChange } from "../../fault-keeper.js";

interface Request {
  readonly id: number;
  readonly path: string;
  readonly parameters: RequestParameters;
}
type Response = { readonly id: number } & ({ readonly text: string } | { readonly error: string });

const endPath = "/session-end";
const failuresName = /^failed-undos-(\d+)\.json$/;

/** The command's side. */
export function startFaultProcess({ paths }: Lab): Session {
  const child = spawn(process.execPath, [programFile("lab/dist/deploy.js"), "faults", `--state=${paths.state}`], {
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    detached: true,
  });
  const pending = new Map<number, (response: Response) => void>();
  let count = 0;
  const lost = (id: number): Response => ({ id, error: "The process that injects faults has exited" });
  const failAll = (): void => {
    for (const [id, settle] of pending) settle(lost(id));
  };
  child.on("message", (response: Response) => pending.get(response.id)?.(response));
  child.on("error", failAll).once("disconnect", failAll);
  const post = async (path: string, parameters: RequestParameters = {}): Promise<string> => {
    const id = ++count;
    const response = await new Promise<Response>((resolve) => {
      pending.set(id, resolve);
      child.send({ id, path, parameters } satisfies Request, (error) => error !== null && resolve(lost(id)));
    });
    pending.delete(id);
    if ("error" in response) throw new Error(response.error);
    return response.text;
  };
  return {
    post,
    close: async () => {
      if (!child.connected) return;
      await post(endPath);
      child.disconnect();
      child.unref();
    },
  };
}

/** The process's side. `change` makes the change that a request asks for. */
export function serveFaults({ paths }: Lab, change: (path: string, parameters: RequestParameters) => Promise<LabChange>): void {
  const clock = new SystemClock();
  const events = new EventLog(paths, clock);
  const file = `${paths.state}/failed-undos-${process.pid}.json`;
  const keeper: FaultKeeper = new FaultKeeper({
    clock,
    log: (subject, text) => (existsSync(paths.logs) ? events.add(subject, text) : undefined),
    onChange: () => {
      if (!existsSync(`${paths.state}/lab.json`)) keeper.close();
      if (keeper.failures.length === 0) return rmSync(file, { force: true });
      writeFileSync(`${file}.tmp`, JSON.stringify(keeper.failures));
      renameSync(`${file}.tmp`, file);
    },
  });
  const session = keeper.openSession();
  const execute = async ({ path, parameters }: Request): Promise<string> => {
    if (path !== endPath)
      return await keeper.apply(
        path,
        (name) => (name === "session" ? session : parameters[name]),
        () => change(path, parameters),
      );
    await keeper.endSession(session);
    return "";
  };
  // With a callback, a failure to send to a command that has died is not fatal.
  const respond = (response: Response): void => void process.send?.(response, () => {});
  process.on(
    "message",
    (request: Request) =>
      void execute(request).then(
        (text) => respond({ id: request.id, text }),
        (error: Error) => respond({ id: request.id, error: error.message }),
      ),
  );
  process.once("disconnect", () => void keeper.endSession(session));
  if (!process.connected) void keeper.endSession(session);
}

/** The undos that the lab's live fault processes are retrying. */
export function readFailedUndos({ paths }: Lab): string[] {
  return readdirSync(paths.state).flatMap((name) => {
    const pid = failuresName.exec(name)?.[1];
    if (pid === undefined) return [];
    try {
      process.kill(Number(pid), 0);
      return JSON.parse(readFileSync(`${paths.state}/${name}`, "utf8")) as string[];
    } catch {
      // The process has exited, or has just succeeded.
      return [];
    }
  });
}
