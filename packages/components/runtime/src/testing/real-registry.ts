// Debian's docker-registry (CNCF Distribution) on loopback, with a client that pushes images to it.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { gzipSync } from "node:zlib";
import type { Descriptor } from "../core/image-manifest.js";
import { digestOf, imageConfigOf, packFiles, type TestFile } from "./test-registry.js";

/** What a registry started with `needsLogin` accepts. */
export const registryLogin = { username: "alice", password: "se:cret pass" };
const htpasswd = "alice:$2b$04$azQunaXp73XdNhmGXkGWn.1IFIfHS3hqA8GNYmLyJRxLIa7pK1g8a\n";

export interface PushedImage extends Descriptor {
  readonly layers: readonly Descriptor[];
}

const oci = (kind: string): string => `application/vnd.oci.image.${kind}`;

export class RealRegistry {
  private constructor(
    /** "127.0.0.1:port" */
    readonly host: string,
    private readonly child: ChildProcess,
    private readonly directory: string,
  ) {}

  static async start({ needsLogin = false } = {}): Promise<RealRegistry> {
    const directory = mkdtempSync(`${tmpdir()}/lenj-registry-`);
    writeFileSync(`${directory}/htpasswd`, htpasswd);
    const config = {
      version: 0.1,
      log: { accesslog: { disabled: true } },
      storage: { filesystem: { rootdirectory: `${directory}/data` } },
      http: { addr: "127.0.0.1:0" },
      ...(needsLogin ? { auth: { htpasswd: { realm: "test", path: `${directory}/htpasswd` } } } : {}),
    };
    writeFileSync(`${directory}/config.yml`, JSON.stringify(config));
    const child = spawn("docker-registry", ["serve", `${directory}/config.yml`], { stdio: ["ignore", "ignore", "pipe"] });
    const host = await new Promise<string>((resolve, reject) => {
      let log = "";
      child.once("error", reject).once("exit", () => reject(new Error(`docker-registry exited: ${log}`)));
      child.stderr.on("data", (chunk: Buffer) => {
        log = log.slice(-2_000) + chunk.toString();
        const address = /listening on (127\.0\.0\.1:\d+)\D/.exec(log)?.[1];
        if (address !== undefined) resolve(address);
      });
    });
    return new RealRegistry(host, child, directory);
  }

  /** Pushes `name` ("shop/web:1"), with gzip layers unless `compress` is given. */
  async push(
    name: string,
    layers: readonly (readonly TestFile[])[],
    { config = {}, compress }: { readonly config?: object; readonly compress?: (tar: Buffer) => Buffer } = {},
  ): Promise<PushedImage> {
    const tars = await Promise.all(layers.map(packFiles));
    const manifest = {
      config: await this.#pushBlob(name, oci("config.v1+json"), imageConfigOf(config, tars.map(digestOf))),
      layers: await Promise.all(
        tars.map((tar) =>
          this.#pushBlob(name, oci(`layer.v1.tar+${compress ? "zstd" : "gzip"}`), compress?.(tar) ?? gzipSync(tar, { level: 1 })),
        ),
      ),
    };
    return { ...(await this.#pushManifest(name, oci("manifest.v1+json"), manifest)), layers: manifest.layers };
  }

  pushIndex(name: string, images: readonly Descriptor[]): Promise<Descriptor> {
    const manifests = images.map(({ mediaType, digest, size, platform }) => ({ mediaType, digest, size, platform }));
    return this.#pushManifest(name, oci("index.v1+json"), { manifests });
  }

  async close(): Promise<void> {
    if (this.child.kill("SIGKILL")) await once(this.child, "exit");
    rmSync(this.directory, { recursive: true, force: true });
  }

  async #pushBlob(name: string, mediaType: string, bytes: Buffer): Promise<Descriptor> {
    const started = await this.#send("POST", `http://${this.host}/v2/${name.split(":")[0]}/blobs/uploads/`);
    await this.#send("PUT", `${started.headers.get("location")}&digest=${digestOf(bytes)}`, bytes);
    return { mediaType, digest: digestOf(bytes), size: bytes.length };
  }

  async #pushManifest(name: string, mediaType: string, content: object): Promise<Descriptor> {
    const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...content }));
    await this.#send("PUT", `http://${this.host}/v2/${name.replace(":", "/manifests/")}`, bytes, mediaType);
    return { mediaType, digest: digestOf(bytes), size: bytes.length };
  }

  async #send(method: string, url: string, body?: Buffer, type = "application/octet-stream"): Promise<Response> {
    const authorization = `Basic ${Buffer.from(`${registryLogin.username}:${registryLogin.password}`).toString("base64")}`;
    const response = await fetch(url, { method, headers: { authorization, "content-type": type }, body: body ?? null });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${url}: ${response.status} ${text}`);
    return response;
  }
}
