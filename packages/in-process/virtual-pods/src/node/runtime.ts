// The container runtime of a virtual node: it gives each sandbox a network namespace, and each container its files.
import { delay, startDeadline } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import { MemoryRuntime, type RuntimeRecords } from "@lenj/fake-nodes/parts";
import type { CallLimits, CommandResult, ContainerRecord, cri, Draft, KubeletPorts } from "@lenj/kubelet";
import { criDeadlineExceeded } from "@lenj/kubelet/containers";
import { type FileTree, MemoryFiles, resolvePath } from "@lenj/shell/files";
import type { FileSystem } from "@lenj/shell/process";
import { Container, type SavedContainer, workingDirOf } from "../containers/container.js";
import { execIn } from "../containers/exec.js";
import { type Mount, MountedFiles } from "../containers/mounts.js";
import { ProcessTable } from "../containers/processes.js";
import type { Images } from "../images/images.js";
import { type Host, NetworkNamespace } from "../network/network.js";

interface Sandbox {
  readonly namespace: NetworkNamespace;
  readonly hostname: string;
  /** The files that the runtime writes for all its containers. */
  readonly etc: MemoryFiles;
  /** For `shareProcessNamespace`. PID 1 is reserved for the sandbox. */
  readonly processes: ProcessTable;
}

interface SavedSandbox {
  /** Undefined on the host network. */
  readonly address: string | undefined;
  readonly hostname: string;
  readonly etc: FileTree;
  readonly hostPorts: readonly (readonly [hostPort: number, containerPort: number])[];
}

export interface SavedRuntime {
  readonly records: RuntimeRecords;
  /** By ID. Only those that are ready. */
  readonly sandboxes: ReadonlyMap<string, SavedSandbox>;
  readonly containers: ReadonlyMap<string, SavedContainer>;
}

export interface RunningPod {
  readonly uid: string;
  readonly network: NetworkNamespace;
  /** By name. Undefined: it does not run now. */
  readonly containers: ReadonlyMap<string, Container | undefined>;
}

const sandboxStartMs = 300;
const pullMs = 200;
/** NamespaceMode.POD of the CRI. */
const podNamespaceMode = 0;

export class VirtualRuntime extends MemoryRuntime<Container> {
  readonly #sandboxes = new Map<string, Sandbox>();

  constructor(
    readonly host: Host,
    readonly disk: FileSystem,
    readonly images: Images,
    readonly facts: KubeletPorts["facts"],
  ) {
    super("virtual", host.network);
  }

  /** Undefined unless the pod has a ready sandbox here. */
  findPod(namespace: string, name: string): RunningPod | undefined {
    const pod = this.all().findLast((one) => one.namespace === namespace && one.name === name);
    const sandbox = this.#sandboxes.get(pod?.sandboxes[0]?.id ?? "");
    if (pod === undefined || sandbox === undefined) return undefined;
    const containers = new Map(
      pod.containers.toReversed().map((one) => [one.name, one.state === "running" ? this.workloadOf(one.id) : undefined]),
    );
    return { uid: pod.uid, network: sandbox.namespace, containers };
  }

  async runPodSandbox(config: Draft<cri.PodSandboxConfig>, _handler: string, { signal }: CallLimits = {}): Promise<string> {
    const { host } = this;
    await delay(this.ports.clock, sandboxStartMs + this.ports.random.below(sandboxStartMs), signal);
    if (!host.isUp) throw new Error("the node is powered off");
    const {
      id,
      ips: [address],
    } = this.addSandbox(config);
    const hostPorts = (config.portMappings ?? []).map(({ hostPort = 0, containerPort = 0 }) => [hostPort, containerPort] as const);
    const hostname = config.hostname || this.facts.hostname;
    const etc = new MemoryFiles({ "/hostname": `${hostname}\n`, "/resolv.conf": formatResolvConf(config.dnsConfig ?? {}) });
    this.#sandboxes.set(id, this.#createSandbox({ address, hostname, hostPorts, etc: etc.copyTree() }));
    return id;
  }

  get running(): Container[] {
    return this.all().flatMap(({ containers }) => containers.flatMap(({ id, state }) => (state === "running" ? this.workloadOf(id) : [])));
  }

  save(): SavedRuntime {
    const sandboxes = new Map<string, SavedSandbox>();
    for (const [id, { namespace, hostname, etc }] of this.#sandboxes) {
      const address = namespace === this.host.root ? undefined : namespace.address;
      sandboxes.set(id, { address, hostname, etc: etc.copyTree(), hostPorts: [...namespace.hostPorts] });
    }
    const containers = new Map(this.all().flatMap((pod) => pod.containers.map(({ id }) => [id, this.workloadOf(id).save()] as const)));
    return { records: this.saveRecords(), sandboxes, containers };
  }

  restore({ records, sandboxes, containers }: SavedRuntime): void {
    this.host.podCIDR = records.addresses?.range ?? "";
    for (const [id, sandbox] of sandboxes) this.#sandboxes.set(id, this.#createSandbox(sandbox));
    // The containers of a stopped sandbox are only read.
    const stopped = this.#createSandbox({ address: undefined, hostname: "", hostPorts: [], etc: new Map() });
    this.restoreRecords(records, (record) => {
      const saved = containers.get(record.id) as SavedContainer;
      const container = this.#createContainer(this.#sandboxes.get(record.sandboxID) ?? stopped, record, saved.config);
      container.restore(saved);
      return container;
    });
  }

  override async stopPodSandbox(id: string): Promise<void> {
    await super.stopPodSandbox(id);
    this.host.pods.delete(this.#sandboxes.get(id)?.namespace.address ?? "");
    this.#sandboxes.delete(id);
  }

  override loseAll(): void {
    super.loseAll();
    this.host.pods.clear();
    this.#sandboxes.clear();
  }

  override updateRuntimeConfig(podCIDR: string): Promise<void> {
    this.host.podCIDR = podCIDR;
    return super.updateRuntimeConfig(podCIDR);
  }

  override async updateContainerResources(id: string, resources: Draft<cri.LinuxContainerResources>): Promise<void> {
    this.workloadOf(id).resize(resources);
  }

  async pullImage(name: string): Promise<string> {
    await delay(this.ports.clock, pullMs);
    return this.addImage(name, BigInt(this.images.get(name).uid ?? 0));
  }

  async execSync(id: string, command: readonly string[], timeoutSeconds: number, { signal }: CallLimits = {}): Promise<CommandResult> {
    const [stdout, stderr]: [string[], string[]] = [[], []];
    const deadline = timeoutSeconds > 0 ? startDeadline(this.ports.clock, timeoutSeconds * 1000, signal) : undefined;
    try {
      const streams = { stdout: (text: string) => stdout.push(text), stderr: (text: string) => stderr.push(text) };
      const exitCode = await execIn(this.workloadOf(id), { command, ...streams }, deadline?.signal ?? signal);
      return { stdout: encodeUTF8(stdout.join("")), stderr: encodeUTF8(stderr.join("")), exitCode };
    } catch (error) {
      if (signal?.aborted || !deadline?.signal.aborted) throw error;
      throw Object.assign(new Error(`timeout ${timeoutSeconds}s exceeded`), { code: criDeadlineExceeded });
    } finally {
      deadline?.cancel();
    }
  }

  protected createWorkload(record: ContainerRecord, config: Draft<cri.ContainerConfig>): Container {
    const sandbox = this.#sandboxes.get(record.sandboxID);
    if (sandbox === undefined) throw new Error(`sandbox ${record.sandboxID} is not running`);
    return this.#createContainer(sandbox, record, config);
  }

  #createSandbox({ address, hostname, hostPorts, etc: tree }: SavedSandbox): Sandbox {
    const { host } = this;
    const namespace = address === undefined ? host.root : new NetworkNamespace(host, address);
    if (address !== undefined) host.pods.set(address, namespace);
    for (const [hostPort, containerPort] of hostPorts) namespace.hostPorts.set(hostPort, containerPort);
    const etc = new MemoryFiles();
    etc.replaceTree(tree);
    return { namespace, hostname, etc, processes: new ProcessTable(2) };
  }

  #createContainer(sandbox: Sandbox, record: ContainerRecord, config: Draft<cri.ContainerConfig>): Container {
    const image = this.images.get(record.image);
    const root = new MemoryFiles({ "/dev/null": "", ...image.files });
    for (const directory of ["/tmp", "/root", workingDirOf(config, image)]) root.createDirectory(directory);
    const files = new MountedFiles({ files: root, isReadOnly: config.linux?.securityContext?.readonlyRootfs === true }, [
      ...sandbox.etc.list("/").map((name) => ({ target: `/etc/${name}`, files: sandbox.etc, source: `/${name}` })),
      ...(config.mounts ?? []).map((mount) => this.#mount(mount)),
    ]);
    const { pid, targetId = "" } = config.linux?.securityContext?.namespaceOptions ?? {};
    const processes = pid === podNamespaceMode ? sandbox.processes : (this.find(targetId)?.workload.processes ?? new ProcessTable());
    return new Container({ ...sandbox, config, image, files, root, processes, node: this.facts });
  }

  #mount({ containerPath = "", hostPath, readonly: isReadOnly = false }: Draft<cri.Mount>): Mount {
    if (!hostPath) throw new Error("virtual nodes do not support image volumes");
    const source = resolvePath("/", hostPath);
    if (this.disk.typeOf(source) === undefined) this.disk.createDirectory(source);
    return { target: resolvePath("/", containerPath), files: this.disk, source, isReadOnly };
  }
}

function formatResolvConf({ searches = [], servers = [], options = [] }: Draft<cri.DNSConfig>): string {
  const lines = [["search", ...searches], ...servers.map((server) => ["nameserver", server]), ["options", ...options]];
  return lines.map((words) => (words.length > 1 ? `${words.join(" ")}\n` : "")).join("");
}
