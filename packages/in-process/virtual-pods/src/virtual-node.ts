// A node whose containers are functions.
//
// Owns:  its disk, runtime and rules. They outlive its kubelet and its proxy, which the caller starts and closes.
import { delay, TaskGroup } from "@lenj/base";
import type { ExecRequest, RawResponse } from "@lenj/client/raw/transport";
import { type FakeUsage, factsOf, fakeUsage, type NodeSettings } from "@lenj/fake-nodes/parts";
import { type Kubelet, summary } from "@lenj/kubelet";
import { type FileTree, MemoryFiles } from "@lenj/shell/files";
import type { Command, FileSystem } from "@lenj/shell/process";
import { execIn } from "./containers/exec.js";
import { curl, type HTTPSystem, wget } from "./images/http-clients.js";
import type { Images } from "./images/images.js";
import { type Component, type ComponentPorts, type ProxySettings, startProxy } from "./network/components.js";
import { type FetchOptions, fetchHTTP } from "./network/http.js";
import type { HTTPResponse } from "./network/messages.js";
import { Netfilter, type SavedTables } from "./network/netfilter.js";
import type { Host, Network } from "./network/network.js";
import { createDisk } from "./node/disk.js";
import { createKubelet } from "./node/kubelet.js";
import { respond } from "./node/kubelet-api.js";
import { type SavedRuntime, VirtualRuntime } from "./node/runtime.js";

export interface VirtualNodeOptions extends Omit<NodeSettings, "addresses"> {
  readonly address: string;
}

interface Cluster extends ProxySettings {
  readonly network: Network;
  readonly images: Images;
  readonly sharedVolumes: FileSystem;
}

export interface SavedNode {
  readonly files: FileTree;
  readonly runtime: SavedRuntime;
  readonly rules: SavedTables;
  readonly bootedAtMs: number;
}

export class VirtualNode {
  readonly name: string;
  readonly runtime: VirtualRuntime;
  /** They run in the node's network namespace. */
  readonly commands: Readonly<Record<"nft" | "curl" | "wget", Command>>;
  /** The containers that kill faults keep down. */
  readonly holds = new Set<{ readonly uid: string; readonly names: readonly string[] }>();
  readonly #settings: NodeSettings;
  readonly #files = new MemoryFiles();
  readonly #host: Host;
  readonly #system: HTTPSystem;
  #kubelet: Kubelet | undefined;
  #bootedAtMs = 0;

  constructor(
    readonly options: VirtualNodeOptions,
    private readonly cluster: Cluster,
  ) {
    const { clock } = cluster.network;
    this.name = options.name;
    this.#settings = { ...options, addresses: [options.address] };
    this.#host = cluster.network.host(options.address);
    const facts = factsOf(this.#settings);
    const disk = createDisk(this.#files, cluster.sharedVolumes, () => this.runtime);
    this.runtime = new VirtualRuntime(this.#host, disk, cluster.images, { ...facts, system: { ...facts.system, osImage: "Virtual node" } });
    this.#system = { namespace: this.#host.root, files: disk, clock, useCPU: (cpuMs) => delay(clock, cpuMs) };
    this.commands = { nft: this.#nft, curl: curl(this.#system), wget: wget(this.#system) };
    this.powerOn();
  }

  /** Throws if none runs. */
  get kubelet(): Kubelet {
    if (this.#kubelet === undefined) throw new Error(`dial tcp ${this.options.address}:10250: connect: connection refused`);
    return this.#kubelet;
  }

  startKubelet(ports: ComponentPorts): Component {
    const heldContainers = (uid: string): string[] => [...this.holds].flatMap((hold) => (hold.uid === uid ? hold.names : []));
    const kubelet = createKubelet({ ...this.#settings, heldContainers }, this.runtime, ports);
    this.#kubelet = kubelet;
    const starting = new TaskGroup();
    starting.run("kubelet", () => kubelet.start());
    return {
      failed: Promise.race([starting.failed, kubelet.failed]),
      close: async () => {
        if (this.#kubelet === kubelet) this.#kubelet = undefined;
        await Promise.all([starting.close(), kubelet.close(), kubelet.ports.view.close()]);
      },
    };
  }

  startProxy(ports: ComponentPorts): Component {
    return startProxy(this.name, this.#host, this.cluster, ports);
  }

  save(): SavedNode {
    return {
      files: this.#files.copyTree(),
      runtime: this.runtime.save(),
      rules: this.#host.netfilter.save(),
      bootedAtMs: this.#bootedAtMs,
    };
  }

  restore({ files, runtime, rules, bootedAtMs }: SavedNode): void {
    this.runtime.restore(runtime);
    // Last, because a container creates the directories that it mounts.
    this.#files.replaceTree(files);
    this.#host.netfilter.restore(rules);
    this.#bootedAtMs = bootedAtMs;
  }

  /** Only the disk survives. */
  powerOff(): void {
    this.#kubelet = undefined;
    this.#host.isUp = false;
    this.#host.netfilter = new Netfilter(this.#system.clock);
    this.holds.clear();
    this.runtime.loseAll();
  }

  powerOn(): void {
    this.#host.isUp = true;
    this.#bootedAtMs = this.#system.clock.wallMs();
  }

  /** A GET request to the kubelet. It never changes the simulation. */
  async request(path: string, signal: AbortSignal = new AbortController().signal): Promise<RawResponse> {
    return respond({ kubelet: this.kubelet, runtime: this.runtime, usage: () => this.#usage() }, path, signal);
  }

  async exec(request: ExecRequest): Promise<number> {
    const pod = this.kubelet.ports.view.pods.get(request.namespace, request.pod);
    const name = request.container || (pod?.spec?.containers[0]?.name ?? "");
    const container = this.runtime.findPod(request.namespace, request.pod)?.containers.get(name);
    if (container === undefined) throw new Error(`container not found (${JSON.stringify(name)})`);
    return await execIn(container, request, request.signal);
  }

  /** The kubelet's /stats/summary. */
  usageDocument(): unknown {
    const { node, pods } = this.#usage();
    return summary(node, pods);
  }

  /** Like `nft list ruleset`. */
  rules(): string {
    return this.#host.netfilter.list();
  }

  fetch(url: string, options?: FetchOptions): Promise<HTTPResponse> {
    return fetchHTTP(this.#system, url, options);
  }

  #usage(): FakeUsage {
    return fakeUsage(this.runtime, this.runtime.facts, { wallMs: this.#system.clock.wallMs(), bootedAtMs: this.#bootedAtMs });
  }

  readonly #nft: Command = ({ args, stdout }) => {
    const [match, kind = "", table, name] =
      /^list (?:ruleset|tables|(table|chain|map|set) (?:ip )?(\S+)(?: (\S+))?)$/.exec(args.join(" ")) ?? [];
    if (match === undefined)
      throw new Error("a virtual node supports only: nft list ruleset | tables | table ip TABLE | chain|map|set ip TABLE NAME");
    const listing = table === undefined ? this.rules() : this.#host.netfilter.list(table, ...(name === undefined ? [] : [kind, name]));
    if (table !== undefined && listing === "") throw new Error("No such file or directory");
    stdout(match === "list tables" ? listing.replace(/ \{\n.*?^\}/gms, "") : listing);
    return 0;
  };
}
