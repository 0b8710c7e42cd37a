// lenj.local/web. web.int.test.ts compares it with the real programs in packages/lab/images/assets/web.
import { resolvePath } from "@lenj/shell/files";
import type { Command, Process } from "@lenj/shell/process";
import { type HTTPRequest, type HTTPResponse, textResponse } from "../network/messages.js";
import { startCPUMs } from "./http-clients.js";
import { type Image, mebibyte, type System } from "./image.js";
import { runScript } from "./script.js";
import type { Compiler } from "./script-compiler.js";
import { tools } from "./tools.js";

const serverPath = "/app/server.mjs";

export const webImage = (version: string, compile: Compiler): Image => ({
  cmd: ["node", serverPath],
  env: { VERSION: version, PORT: "8080" },
  workingDir: "/app",
  files: { [serverPath]: "// The playground simulates this server.\n" },
  commands: (system) => ({ ...tools(system), node: node(system, compile) }),
});

/** Runs the server, or a script with the API of a user's image. */
export const node =
  (system: System, compile: Compiler): Command =>
  async (caller) => {
    const [first, ...args] = caller.args.filter((arg) => !arg.startsWith("--input-type"));
    if (first === undefined) throw new Error("usage: node FILE, or node -e SCRIPT");
    const path = resolvePath(caller.cwd, first);
    const source = first === "-e" || first === "--eval" ? (args.shift() ?? "") : caller.files.read(path);
    const release = system.hold({ memoryBytes: 12 * mebibyte });
    try {
      if (path !== serverPath || !system.memoryOf(caller, { isStarted: false }).isStarted) await system.useCPU(startCPUMs);
      return await (path === serverPath ? serve(system, caller) : runScript(compile(source), system, { ...caller, args }));
    } finally {
      release();
    }
  };

function serve(system: System, caller: Process): Promise<number> {
  const { env, files, stdout, signal, onTerminate } = caller;
  const { PORT: port = "8080", VERSION: version = "1", POD_NAME: pod = env["HOSTNAME"], NODE_NAME: node = "unknown" } = env;
  const ok = textResponse(200, "ok\n");
  const memory = system.memoryOf(caller, { isStarted: false, isHealthy: true, heldBytes: 0 });
  let releaseMemory = system.hold({ memoryBytes: memory.heldBytes });
  let exit: (code: number) => void;

  async function handle({ method, url, headers, from: address }: HTTPRequest): Promise<HTTPResponse> {
    const { pathname: path } = new URL(`http://pod${url}`);
    const from = `::ffff:${address}`;
    if (path === "/healthz") return memory.isHealthy ? ok : textResponse(503, "unhealthy\n");
    if (path === "/json") return textResponse(200, JSON.stringify({ pod, node, version, from, headers }), "application/json");
    if (path.startsWith("/env/")) return textResponse(200, `${env[path.slice(5)] ?? ""}\n`);
    if (path.startsWith("/file/")) {
      const file = resolvePath("/", path.slice(5));
      if (files.typeOf(file) === undefined) return textResponse(404, `ENOENT: no such file or directory, open '${path.slice(5)}'\n`);
      return files.typeOf(file) === "file"
        ? textResponse(200, files.read(file))
        : textResponse(404, "EISDIR: illegal operation on a directory, read\n");
    }
    if (method === "POST" && path.startsWith("/exit/")) {
      exit(Number(path.slice(6)) & 255);
      return textResponse(200, "bye\n");
    }
    if (method === "POST" && (path === "/unhealthy" || path === "/healthy")) memory.isHealthy = path === "/healthy";
    else if (/^\/cpu\/\d{1,4}$/.test(path)) await system.useCPU(Number(path.slice(5)));
    else if (method === "POST" && /^\/memory\/\d{1,4}$/.test(path)) {
      releaseMemory();
      memory.heldBytes = Number(path.slice(8)) * mebibyte;
      releaseMemory = system.hold({ memoryBytes: memory.heldBytes });
    } else {
      stdout(`${method} ${path} from ${from}\n`);
      return textResponse(200, `Hello from ${pod} on ${node}, version ${version}\n`);
    }
    return ok;
  }

  const close = system.listen(Number(port), handle, signal);
  if (!memory.isStarted) stdout(`Listening on ${port}, version ${version}\n`);
  memory.isStarted = true;
  onTerminate?.(() => {
    stdout("Stopping on SIGTERM\n");
    exit(0);
  });
  return new Promise((resolve) => {
    exit = (code) => resolve(close().then(() => code));
  });
}
