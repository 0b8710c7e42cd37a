// The images that virtual nodes can pull.
import { withDefaultTag } from "@lenj/kubelet/containers";
import { curl } from "./http-clients.js";
import type { Image } from "./image.js";
import { nginxImage } from "./nginx.js";
import { type Compiler, compileScript } from "./script-compiler.js";
import { tools } from "./tools.js";
import { node, webImage } from "./web.js";

const pause: Image = {
  entrypoint: ["/pause"],
  commands: () => ({ "/pause": ({ onTerminate }) => new Promise((resolve) => onTerminate?.(() => resolve(0))) }),
};

const busybox: Image = { cmd: ["sh"], commands: (system) => ({ ...tools(system), curl: curl(system) }) };

/** What counts as a release of a public image. Tutorials break rollouts with tags such as 1.161, which must not match. */
const releaseTag = /:(latest|stable|mainline|alpine|musl|glibc|uclibc|[13](\.\d\d?){0,2})(-(alpine|musl|glibc|uclibc))?$/;
const scriptPath = "/app/main.js";

const canonical = (name: string): string => withDefaultTag(name).replace(/^(docker\.io\/)?(library\/)?/, "");

export class Images {
  /** Called before any user's JavaScript is compiled, by `define` or by `node` in a container. It throws to refuse the script. */
  beforeCompile: ((source: string) => void) | undefined;

  readonly #compile: Compiler = (source) => {
    this.beforeCompile?.(source);
    return compileScript(source);
  };

  /** A name without a tag stands for all releases. */
  readonly #images = new Map<string, Image>([
    ["lenj.local/web:1", webImage("1", this.#compile)],
    ["lenj.local/web:2", webImage("2", this.#compile)],
    ["lenj.local/web:latest", webImage("2", this.#compile)],
    ["lenj.local/pause:1", pause],
    ["registry.k8s.io/pause", pause],
    ["busybox", busybox],
    ["nginx", nginxImage],
  ]);

  names(): string[] {
    return [...this.#images.keys()];
  }

  /** Throws if there is none. */
  get(name: string): Image {
    const image = this.#images.get(canonical(name)) ?? this.#images.get(canonical(name).replace(releaseTag, ""));
    if (image === undefined) throw new Error(`${name}: not found. The simulated images are: ${this.names().join(", ")}`);
    return image;
  }

  /** Adds or replaces an image; running containers keep the old one. Throws for an invalid name or a syntax error. README.md has the API. */
  define(name: string, source: string): void {
    try {
      this.#compile(source);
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
