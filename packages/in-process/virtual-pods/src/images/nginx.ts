// A stand-in for nginx that serves static files. Of its configuration it reads only the first `listen` and `root` directives.
import { utf8Length } from "@lenj/base/bytes";
import { resolvePath } from "@lenj/shell/files";
import type { Command } from "@lenj/shell/process";
import { type Handler, textResponse } from "../network/messages.js";
import { curl, describeStatus } from "./http-clients.js";
import { type Image, mebibyte, type System } from "./image.js";
import { tools } from "./tools.js";

const defaultRoot = "/usr/share/nginx/html";
const configDirectory = "/etc/nginx/conf.d";

export const nginxImage: Image = {
  cmd: ["nginx", "-g", "daemon off;"],
  files: {
    [`${defaultRoot}/index.html`]:
      "<!DOCTYPE html>\n<title>Welcome to nginx!</title>\n<h1>Welcome to nginx!</h1>\n<p>Lenj simulates this server.</p>\n",
    [`${configDirectory}/default.conf`]: `server {\n    listen 80;\n    root ${defaultRoot};\n}\n`,
  },
  commands: (system) => {
    const commands = tools(system);
    return { ...commands, bash: commands["sh"] as Command, curl: curl(system), nginx: nginx(system) };
  },
};

const nginx =
  (system: System): Command =>
  ({ args, files, clock, stdout, stderr, signal, onTerminate }) => {
    if (/^-s (quit|stop)$/.test(args.join(" "))) {
      system.terminate();
      return 0;
    }
    if (args.length > 0 && args[0] !== "-g") throw new Error(`the simulated nginx does not support ${args.join(" ")}`);
    const config = ["/etc/nginx/nginx.conf", ...files.list(configDirectory).map((name) => `${configDirectory}/${name}`)]
      .map((path) => (path.endsWith(".conf") && files.typeOf(path) === "file" ? files.read(path).replace(/#.*/g, "") : ""))
      .join("\n");
    const port = Number(/\blisten\s+(?:\S*:)?(\d+)/.exec(config)?.[1] ?? 80);
    const root = /\broot\s+([^\s;]+)/.exec(config)?.[1] ?? defaultRoot;
    const handle: Handler = ({ method, url, from, headers }) => {
      const path = resolvePath("/", root + new URL(`http://pod${url}`).pathname);
      const file = files.typeOf(path) === "directory" ? resolvePath(path, "index.html") : path;
      const status = method !== "GET" && method !== "HEAD" ? 405 : files.typeOf(file) === "file" ? 200 : file === path ? 404 : 403;
      const body = status === 200 ? files.read(file) : `<h1>${describeStatus(status)}</h1>\n`;
      const [, day, month, year, time] = new Date(clock.wallMs()).toUTCString().split(" ");
      stdout(
        `${from} - - [${day}/${month}/${year}:${time} +0000] "${method} ${url} HTTP/1.1" ${status} ${utf8Length(body)} "-" "${headers["user-agent"] ?? "-"}"\n`,
      );
      return textResponse(status, body, "text/html");
    };
    system.hold({ memoryBytes: 3 * mebibyte });
    const close = system.listen(port, handle, signal);
    stderr(`This nginx is simulated: it serves the files of ${root} on port ${port}, and ignores all other configuration.\n`);
    return new Promise((resolve) => onTerminate?.(() => resolve(close().then(() => 0))));
  };
