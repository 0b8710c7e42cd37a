// The client: resources, manifests, logs and exec.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { parseAPIVersion } from "@lenj/apimachinery";
import { pollUntil, SystemClock } from "@lenj/base";
import {
  type ClientConfig,
  createApiClient,
  createDiscoveryClient,
  type DiscoveryClient,
  type InformerFactory,
  type KubeObject,
  loadInClusterConfig,
  loadKubeconfig,
  resources,
  type ServedResource,
  type Stored,
  type TypedApiClient,
  type TypedResource,
  unavailableError,
  withoutCredentials,
} from "@lenj/client";
import { type Manifests, readManifests } from "@lenj/client/manifests";
import { ServiceChannel } from "@lenj/client/service-channel";
import { parsePodTarget, qualifyTarget } from "@lenj/faults";
import type { authenticationv1, corev1 } from "@lenj/proto/k8s";
import { type CommandRequest, LogsRequest, PodServiceService } from "@lenj/proto/lenj";
import { pollMs, Resource, type WriteOptions } from "./resource.js";

/** How long a kind may take to be served after its CRD was created. */
const discoveryTimeoutMs = 5_000;
const chunkBytes = 32 * 1024;

export interface ConnectOptions {
  /** A path. Default: the first file of $KUBECONFIG that exists, or without that variable ~/.kube/config. Files are not merged. */
  readonly kubeconfig?: string;
  /** Default: the current context. */
  readonly context?: string;
}

interface ContainerOptions {
  /** Optional if the pod has only one container. */
  readonly container?: string;
  readonly signal?: AbortSignal;
}

export interface LogOptions extends ContainerOptions {
  /** Continues until the container exits, or you leave the loop. */
  readonly follow?: boolean;
  /** Reads the log of the container's previous run. */
  readonly previous?: boolean;
  /** The number of last lines. Default: all. */
  readonly tail?: number;
}

export interface ExecOptions extends ContainerOptions {
  readonly stdin?: string | Uint8Array;
}

export interface ExecResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** Creates a client from a kubeconfig, or in a pod that has none, from the pod's service account. Close it, or it keeps the process alive. */
export async function connect({ kubeconfig, ...options }: ConnectOptions = {}): Promise<Client> {
  const listed = process.env["KUBECONFIG"] || join(homedir(), ".kube", "config");
  const path = kubeconfig ?? listed.split(delimiter).find(existsSync);
  const isInPod = path === undefined && options.context === undefined && Boolean(process.env["KUBERNETES_SERVICE_HOST"]);
  return Client.of(await (isInPod ? loadInClusterConfig() : loadKubeconfig(path ?? listed, options)));
}

/** A connection to an api-server. Only `logs` and `exec` need Lenj's gRPC API; the rest falls back to REST. */
export class Client implements AsyncDisposable {
  /** For objects that name none. */
  namespace: string;
  readonly #discovery: DiscoveryClient;
  readonly #informers = new Set<InformerFactory>();
  #served: readonly ServedResource[] = [];
  #channel: ServiceChannel | undefined;

  private constructor(
    readonly config: ClientConfig,
    /** The underlying client, for subresources, pagination and plain watches. */
    readonly api: TypedApiClient,
    discovery: DiscoveryClient,
  ) {
    this.namespace = config.namespace;
    this.#discovery = discovery;
  }

  static async of(config: ClientConfig): Promise<Client> {
    return new Client(config, await createApiClient(config), await createDiscoveryClient(config));
  }

  /** A built-in resource: `client.resource(resources.deployments)`. */
  resource<T extends KubeObject>({ group, version, resource }: TypedResource<T>): Resource<T> {
    return this.#resource(version, `resource "${resource}"`, (one) => one.group === group && one.resource === resource);
  }

  /** Any resource, with your own type for its objects. */
  custom<T extends KubeObject = KubeObject>(apiVersion: string, kind: string): Resource<T> {
    if (!apiVersion || !kind) throw new Error("apiVersion and kind must be set");
    const { group, version } = parseAPIVersion(apiVersion);
    return this.#resource(version, `kind "${kind}" in version "${apiVersion}"`, (one) => one.group === group && one.kind === kind);
  }

  /** Creates or updates objects of any kind in order, like `kubectl apply --server-side`. */
  async apply(manifests: Manifests, options?: WriteOptions): Promise<Stored[]> {
    const applied: Stored[] = [];
    for (const object of readManifests(manifests, { exactIntegers: true }))
      applied.push(await this.custom(object.apiVersion ?? "", object.kind ?? "").apply(object, options));
    return applied;
  }

  /** Assigns a pod to a node, as a scheduler does. Rejects with `isConflict` if the pod has a node, is being deleted, or was replaced. */
  async bind(pod: Stored<corev1.Pod>, node: string, options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    const { namespace = this.namespace, name, uid } = pod.metadata;
    const binding: corev1.Binding = {
      apiVersion: "v1",
      kind: "Binding",
      metadata: { namespace, name, uid },
      target: { kind: "Node", name: node },
    };
    await this.api.create(resources.pods, binding, { ...options, namespace, name, subresource: "binding" });
  }

  /** The lines of a container's log. `pod` is a name, or a fault target such as "pod/shop/web-0". */
  async *logs(pod: string, options: LogOptions = {}): AsyncGenerator<string, void> {
    const { container = "", follow = false, previous = false, tail, signal } = options;
    const selection = { container, follow, previous, tailLines: tail === undefined ? undefined : BigInt(tail) };
    const request = { ...LogsRequest.decode(new Uint8Array()), ...this.#locate(pod), ...selection };
    const decoder = new TextDecoder();
    let rest = "";
    for await (const { data } of this.#pods().stream(PodServiceService.logs, [request], signal)) {
      // A long line is not scanned again for each of its parts.
      const lines = decoder.decode(data, { stream: true }).split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? "";
      yield* lines;
    }
    if (rest !== "") yield rest;
  }

  /** Runs a command to its end, without a shell. A nonzero exit code is not an error. `pod` is as for `logs`. */
  async exec(pod: string, command: readonly string[], { container = "", stdin = "", signal }: ExecOptions = {}): Promise<ExecResult> {
    const input = Buffer.from(stdin);
    const start = { ...this.#locate(pod), container, command: [...command], stdin: input.length > 0, tty: false };
    const requests: CommandRequest[] = [{ message: { $case: "start", value: start } }];
    for (let at = 0; at < input.length; at += chunkBytes)
      requests.push({ message: { $case: "stdin", value: input.subarray(at, at + chunkBytes) } });
    const output: Record<"stdout" | "stderr", Buffer[]> = { stdout: [], stderr: [] };
    for await (const { message } of this.#pods().stream(PodServiceService.exec, requests, signal)) {
      if (message?.$case === "exit")
        return { stdout: String(Buffer.concat(output.stdout)), stderr: String(Buffer.concat(output.stderr)), exitCode: message.value.code };
      if (message !== undefined) output[message.$case].push(message.value);
    }
    throw unavailableError("The connection closed before the command exited");
  }

  /** A new client with a one-hour token of a service account in this client's namespace. `@lenj/cluster` issues no tokens. */
  async asServiceAccount(name: string): Promise<Client> {
    const { namespace } = this;
    const options = { namespace, name, subresource: "token" };
    const { status } = await this.api.create<KubeObject, authenticationv1.TokenRequest>(resources.serviceAccounts, {}, options);
    return Client.of({ ...withoutCredentials(this.config), namespace, token: status?.token ?? "" });
  }

  /** Stops the client's informers and closes its connections. */
  async close(): Promise<void> {
    for (const part of [...this.#informers, this.#channel, this.#discovery, this.api]) await part?.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #resource<T extends KubeObject>(version: string, what: string, matches: (served: ServedResource) => boolean): Resource<T> {
    const discover = async (): Promise<ServedResource> => {
      const lookUp = async (): Promise<ServedResource | undefined> =>
        this.#served.find(matches) ?? (this.#served = (await this.#discovery.discover()).resources).find(matches);
      const found = await pollUntil(lookUp, { clock: new SystemClock(), intervalMs: pollMs, timeoutMs: discoveryTimeoutMs });
      if (found === undefined) throw new Error(`no matches for ${what}`);
      return { ...found, version };
    };
    return new Resource({ api: this.api, informers: this.#informers, discover }, this.namespace);
  }

  #pods(): ServiceChannel {
    return (this.#channel ??= new ServiceChannel(this.config));
  }

  #locate(pod: string): { readonly namespace: string; readonly name: string } {
    return parsePodTarget(qualifyTarget(pod, this.namespace)) ?? { namespace: this.namespace, name: pod };
  }
}
