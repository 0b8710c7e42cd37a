// The images that virtual nodes can pull.
import { withDefaultTag } from "@lenj/kubelet/containers";
import { baseName } from "@lenj/shell/files";
import { spawn } from "@lenj/shell/spawn";
import type { Image } from "./image.js";
import { redisImage } from "./redis.js";
import { type Compiler, compileScript } from "./script-compiler.js";
import { publicTools } from "./tools.js";
import { node, webImage } from "./web.js";
import { httpdImage, httpEchoImage, nginxImage } from "./web-servers.js";

const pause: Image = {
  entrypoint: ["/pause"],
  commands: (system) => ({
    "/pause": (caller) => {
      // It has no state, so a checkpoint can continue it.
      system.memoryOf(caller, {});
      return new Promise((resolve) => caller.onTerminate?.(() => resolve(0)));
    },
  }),
};

const busybox: Image = { cmd: ["sh"], commands: publicTools };
/** Its entrypoint runs the arguments as a command, or else passes them to curl. */
const curlImage: Image = {
  entrypoint: ["/entrypoint.sh"],
  uid: 100,
  commands: (system) => ({
    ...publicTools(system),
    "/entrypoint.sh": ({ args, ...parent }) =>
      spawn(Object.hasOwn(parent.commands, baseName(args[0] ?? "")) ? args : ["curl", ...args], parent),
  }),
};
const withBash: Image = { ...busybox, cmd: ["bash"] };

/** Each stand-in for a public image, with a pattern for its major versions. */
const publicImages: readonly (readonly [name: string, majors: string, image: Image])[] = [
  ["registry.k8s.io/pause", "3", pause],
  ["busybox", "1", busybox],
  ["alpine", "3", busybox],
  ["bash", "[45]", withBash],
  ["debian", "1[0-3]", withBash],
  ["ubuntu", "1[68]|2[0-6]", withBash],
  ["curlimages/curl", "7\\.\\d\\d|8", curlImage],
  ["nicolaka/netshoot", "v0", withBash],
  ["dnsutils", "1", busybox],
  ["nginx", "1", nginxImage(80, 0)],
  ["nginxinc/nginx-unprivileged", "1", nginxImage(8080, 101)],
  ["httpd", "2", httpdImage],
  ["hashicorp/http-echo", "[01]", httpEchoImage],
  ["redis", "[3-8]", redisImage],
];

const variant = "latest|stable|mainline|alpine[\\d.]*|musl|glibc|uclibc|slim|perl|bullseye|bookworm|trixie|focal|jammy|noble";

/** Tutorials break rollouts with tags such as 1.91 and 1.161, which must not match. */
const isRelease = (tag: string, majors: string): boolean =>
  new RegExp(`^(${variant}|(${majors})(\\.[0-3]?\\d(\\.\\d\\d?)?)?)(-(${variant}))*$`).test(tag);

/** Tutorials pull busybox and dnsutils from several repositories. */
const withoutMirror = (name: string): string =>
  name
    .replace(/^(registry\.k8s\.io|(k8s\.)?gcr\.io|tutum)\/([\w-]+\/)?(jessie-)?(?=(busybox|dnsutils):)/, "")
    .replace(/^radial\/busyboxplus:(curl|latest)$/, "busybox:latest");

const scriptPath = "/app/main.js";

const canonical = (name: string): string => withDefaultTag(name).replace(/^(docker\.io\/)?(library\/)?/, "");

export class Images {
  /** Called before any user's JavaScript is compiled, by `define` or by `node` in a container. It throws to refuse the script. */
  beforeCompile: ((source: string) => void) | undefined;

  /** The sources of the user's images, by name. */
  readonly defined = new Map<string, string>();

  readonly #compile: Compiler = (source) => {
    this.beforeCompile?.(source);
    return compileScript(source);
  };

  readonly #images = new Map<string, Image>([
    ["lenj.local/web:1", webImage("1", this.#compile)],
    ["lenj.local/web:2", webImage("2", this.#compile)],
    ["lenj.local/web:latest", webImage("2", this.#compile)],
    ["lenj.local/pause:1", pause],
  ]);

  names(): string[] {
    return [...publicImages.map(([name]) => name), ...this.#images.keys()];
  }

  /** Throws if there is none. */
  get(name: string): Image {
    const [repository, tag = ""] = withoutMirror(canonical(name)).split(":");
    const image =
      this.#images.get(canonical(name)) ?? publicImages.find(([known, majors]) => known === repository && isRelease(tag, majors))?.[2];
    if (image === undefined) throw new Error(`${name}: not found. The simulated images are: ${this.names().join(", ")}`);
    return image;
  }

  /** Adds or replaces an image; running containers keep the old one. Throws for an invalid name or a syntax error. README.md has the API. */
  define(name: string, source: string): void {
    try {
      this.#compile(source);
      this.defined.set(canonical(name), source);
      this.#images.set(canonical(name), {
        entrypoint: ["node", scriptPath],
        workingDir: "/app",
        files: { [scriptPath]: source },
        commands: (system) => ({ ...busybox.commands(system), node: node(system, this.#compile) }),
      });
    } catch (error) {
      throw new Error(`Cannot define image ${JSON.stringify(name)}: ${(error as Error).message}`, { cause: error });
    }
  }
}
