// What the stand-ins for public servers share.
import { utf8Length } from "@lenj/base/bytes";
import { resolvePath } from "@lenj/shell/files";
import type { Process } from "@lenj/shell/process";
import { type Handler, textResponse } from "../network/messages.js";
import { describeStatus } from "./http-clients.js";
import { mebibyte, type System } from "./image.js";

/** Logs that it is a stand-in, and serves until SIGTERM. */
export function serve(system: System, caller: Process, name: string, what: string, port: number, handler: Handler): Promise<number> {
  const close = system.listen(port, handler, caller.signal);
  system.hold({ memoryBytes: 3 * mebibyte });
  const memory = system.memoryOf(caller, { isStarted: false });
  if (!memory.isStarted)
    caller.stderr(`This ${name} is simulated: it serves ${what} on port ${port}, and ignores all other configuration.\n`);
  memory.isStarted = true;
  return new Promise((resolve) => caller.onTerminate?.(() => resolve(close().then(() => 0))));
}

/** Serves static files, with an access log. */
export function serveFiles(system: System, caller: Process, name: string, root: string, port: number): Promise<number> {
  const { files, clock, stdout } = caller;
  return serve(system, caller, name, `the files of ${root}`, port, ({ method, url, from, headers }) => {
    const path = resolvePath("/", root + new URL(`http://pod${url}`).pathname);
    const file = files.typeOf(path) === "directory" ? resolvePath(path, "index.html") : path;
    const status = method !== "GET" && method !== "HEAD" ? 405 : files.typeOf(file) === "file" ? 200 : file === path ? 404 : 403;
    const body = status === 200 ? files.read(file) : `<h1>${describeStatus(status)}</h1>\n`;
    const [, day, month, year, time] = new Date(clock.wallMs()).toUTCString().split(" ");
    stdout(
      `${from} - - [${day}/${month}/${year}:${time} +0000] "${method} ${url} HTTP/1.1" ${status} ${utf8Length(body)} "-" "${headers["user-agent"] ?? "-"}"\n`,
    );
    return textResponse(status, body, "text/html");
  });
}
