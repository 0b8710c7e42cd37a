// Stand-ins for nginx, Apache httpd and http-echo.
import type { Command } from "@lenj/shell/process";
import { textResponse } from "../network/messages.js";
import type { Image, System } from "./image.js";
import { serve, serveFiles } from "./server.js";
import { publicTools } from "./tools.js";

const nginxRoot = "/usr/share/nginx/html";
const configPath = "/etc/nginx/nginx.conf";
const configDirectory = "/etc/nginx/conf.d";
const httpdRoot = "/usr/local/apache2/htdocs";

const page = (title: string): string => `<!DOCTYPE html>\n<title>${title}</title>\n<h1>${title}</h1>\n<p>Lenj simulates this server.</p>\n`;

export const nginxImage = (port: number, uid: number): Image => ({
  cmd: ["nginx", "-g", "daemon off;"],
  uid,
  files: {
    [`${nginxRoot}/index.html`]: page("Welcome to nginx!"),
    [configPath]: `# The simulated nginx reads only the first listen and root directives.\nworker_processes 1;\nevents {}\nhttp {\n    include ${configDirectory}/*.conf;\n}\n`,
    [`${configDirectory}/default.conf`]: `server {\n    listen ${port};\n    root ${nginxRoot};\n}\n`,
  },
  commands: (system) => ({ ...publicTools(system), nginx: nginx(system) }),
});

const nginx =
  (system: System): Command =>
  (caller) => {
    const { args, files, stderr } = caller;
    if (/^-s (quit|stop)$/.test(args.join(" "))) {
      system.terminate();
      return 0;
    }
    if (args[0] === "-v") {
      stderr(`nginx version: simulated, for the image ${system.imageName}\n`);
      return 0;
    }
    if (args.length > 0 && args[0] !== "-g") throw new Error(`the simulated nginx does not support ${args.join(" ")}`);
    const config = [configPath, ...files.list(configDirectory).map((name) => `${configDirectory}/${name}`)]
      .map((path) => (path.endsWith(".conf") && files.typeOf(path) === "file" ? files.read(path).replace(/#.*/g, "") : ""))
      .join("\n");
    const { port, root } = system.memoryOf(caller, {
      port: Number(/\blisten\s+(?:\S*:)?(\d+)/.exec(config)?.[1] ?? 80),
      root: /\broot\s+([^\s;]+)/.exec(config)?.[1] ?? nginxRoot,
    });
    return serveFiles(system, caller, "nginx", root, port);
  };

export const httpdImage: Image = {
  cmd: ["httpd-foreground"],
  workingDir: "/usr/local/apache2",
  files: { [`${httpdRoot}/index.html`]: page("It works!") },
  commands: (system) => ({ ...publicTools(system), "httpd-foreground": (caller) => serveFiles(system, caller, "httpd", httpdRoot, 80) }),
};

export const httpEchoImage: Image = {
  entrypoint: ["/http-echo"],
  commands: (system) => ({
    "/http-echo": (caller) => {
      const flag = (name: string) => new RegExp(`^--?${name}[=\n](.*)`, "m").exec(caller.args.join("\n"))?.[1];
      const text = flag("text") ?? caller.env["ECHO_TEXT"];
      if (text === undefined) throw new Error("Missing -text option!");
      const port = Number(flag("listen")?.split(":")[1] ?? 5678);
      return serve(system, caller, "http-echo", "its text", port, () => textResponse(200, `${text}\n`));
    },
  }),
};
