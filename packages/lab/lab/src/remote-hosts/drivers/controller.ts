// Keeps the lab linked with the machines whose nodes joined it, and gives these nodes the certificates that are theirs.
//
// Owns:  what the lab remembers of other machines (machines.json), and the links to them, which end with the lab's world.
// M1. A node that is deleted while its kubelet lives registers again; its machine is forgotten when it has not for `forgetAfterMs`.

import { randomInt } from "node:crypto";
import { type Clock, defined, delay, getOrInsert, ignoring, type Logger, Notifier, type Random } from "@lenj/base";
import { readStateFile, writeDurably } from "@lenj/base/durable";
import { type ApiClient, InformerFactory, isNotFound, type KubeObject, resources } from "@lenj/client";
import { parseSigningRequest } from "@lenj/component-base/pki";
import type { certificatesv1, corev1 } from "@lenj/proto/k8s";
import { type LabChannel, supervisorMethods } from "../../api/drivers/lab-channel.js";
import { insideNetwork } from "../../backends/namespaces/drivers/lab-namespaces.js";
import { run } from "../../host/drivers/run.js";
import { type Lab, readLabPid } from "../../state/drivers/lab-state.js";
import { clusterAddress } from "../../topology/addresses.js";
import type { RemoteLink } from "../../topology/config.js";
import { rangesOf } from "../../topology/ranges.js";
import { approvalOfRemoteNode, isRemoteNodeRequest } from "../approval.js";
import {
  formatLink,
  hostAddressAnnotation,
  linkAnnotation,
  linkDevice,
  type RemoteHost,
  type RemoteHosts,
  registerRemoteHost,
  remoteNodeAddress,
  vxlanPort,
} from "../link.js";

type CSR = KubeObject & certificatesv1.CertificateSigningRequest;
const forgetAfterMs = 60_000;
const retryMs = 1_000;

export interface RemoteHostControllerOptions {
  readonly lab: Lab;
  /** The machine's own address, to which the others' links lead. */
  readonly address: string;
  readonly control: LabChannel;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class RemoteHostController {
  readonly #file: string;
  #machines: RemoteHosts;
  /** Links that were made, by node, with the machine's address that they lead to. */
  readonly #linked = new Map<string, string>();
  readonly #routed = new Map<string, string>();
  readonly #missingSinceMs = new Map<string, number>();
  readonly #news = new Notifier();

  constructor(readonly options: RemoteHostControllerOptions) {
    this.#file = `${options.lab.paths.state}/machines.json`;
    this.#machines = readStateFile<RemoteHosts>(this.#file, "Delete it, and run `lenj join` on the other hosts again.") ?? {};
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.options;
    const informers = new InformerFactory(this.options);
    const nodes = informers.informer<corev1.Node>(resources.nodes);
    const requests = informers.informer<CSR>(resources.certificateSigningRequests);
    const onChange = (): void => this.#news.notify();
    for (const informer of [nodes, requests]) informer.addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange });
    informers.start();
    await informers.waitForSync(signal);
    while (!signal.aborted) {
      try {
        await this.#keepLinks(nodes.lister.list());
        for (const request of requests.lister.list()) if (isRemoteNodeRequest(request, this.#machines)) await this.#decide(request);
      } catch (error) {
        logger.warn("Cannot reconcile a remote node, will retry", { error });
        await delay(clock, retryMs, signal);
        continue;
      }
      // Missing nodes are looked at again when nobody tells anything new.
      await this.#news.wait(clock, forgetAfterMs, signal);
    }
  }

  async #keepLinks(nodes: readonly corev1.Node[]): Promise<void> {
    for (const node of nodes) {
      const { name = "", annotations = {} } = node.metadata ?? {};
      const address = annotations[hostAddressAnnotation];
      if (address !== undefined) this.#remember(name, address);
      const machine = this.#machines[name];
      if (machine === undefined) continue;
      this.#missingSinceMs.delete(name);
      await this.#link(name, machine);
      await this.#tell(node, machine);
      await this.#route(node, machine);
    }
    const present = new Set(nodes.map(({ metadata }) => metadata?.name ?? ""));
    for (const name of Object.keys(this.#machines)) if (!present.has(name)) await this.#forgetLater(name);
  }

  #remember(name: string, address: string): void {
    const next = registerRemoteHost(this.#machines, { name, address }, (bound) => randomInt(bound));
    if (next === undefined) this.options.logger.warn("Cannot link to the host that a node reports", { node: name, address });
    else if (next !== this.#machines) this.#save(next);
  }

  #save(machines: RemoteHosts): void {
    writeDurably(this.#file, `${JSON.stringify(machines, null, 2)}\n`, { mode: 0o600 });
    this.#machines = machines;
  }

  /** One end of the VXLAN is made where the machine's network is, and moves into the lab's. */
  async #link(name: string, machine: RemoteHost): Promise<void> {
    if (this.#linked.get(name) === machine.address) return;
    const { lab, address, control, logger } = this.options;
    await this.#unlink(machine);
    await createLink(lab, { id: machine.id, port: vxlanPort }, { local: address, remote: machine.address });
    await control.call(supervisorMethods.addRemoteHost, {
      name,
      address: remoteNodeAddress(machine.ordinal),
      link: linkDevice(machine.id),
    });
    this.#linked.set(name, machine.address);
    logger.info("Linked to a remote host", { node: name, address: machine.address });
  }

  async #unlink({ id }: RemoteHost): Promise<void> {
    const [program = "", ...args] = insideNetwork(this.options.lab, ["sh", "-c", `ip link del ${linkDevice(id)} 2> /dev/null || true`]);
    await run(program, args);
  }

  async #tell({ metadata }: corev1.Node, { id, ordinal }: RemoteHost): Promise<void> {
    const { config } = this.options.lab;
    const link: RemoteLink = {
      id,
      port: vxlanPort,
      address: remoteNodeAddress(ordinal),
      apiserver: clusterAddress(config),
      podCIDR: config.podSubnet ?? rangesOf(config).pods[0],
      ...defined({ serviceCIDR: config.serviceSubnet, dnsDomain: config.kind?.dnsDomain, hasIPv6: config.hasIPv6, clock: config.clock }),
      ...defined({ lacksPodNetwork: config.lacksPodNetwork, lacksServiceProxy: config.lacksServiceProxy }),
    };
    const text = JSON.stringify(link);
    if (metadata?.annotations?.[linkAnnotation] === text) return;
    const body = { metadata: { annotations: { [linkAnnotation]: text } } };
    await this.options.client.patch(resources.nodes, { name: metadata?.name ?? "" }, { type: "merge", body }).catch(ignoring(isNotFound));
  }

  /** Lets the control plane reach its pods. */
  async #route({ metadata, spec }: corev1.Node, { ordinal }: RemoteHost): Promise<void> {
    const name = metadata?.name ?? "";
    const podCIDRs = (spec?.podCIDRs ?? []).join();
    if (podCIDRs === "" || this.#routed.get(name) === podCIDRs) return;
    await this.options.control.call(supervisorMethods.routePods, { podCidrs: podCIDRs.split(","), address: remoteNodeAddress(ordinal) });
    this.#routed.set(name, podCIDRs);
  }

  async #forgetLater(name: string): Promise<void> {
    const nowMs = this.options.clock.monotonicMs();
    const sinceMs = getOrInsert(this.#missingSinceMs, name, () => nowMs);
    if (nowMs - sinceMs < forgetAfterMs) return;
    const { [name]: machine, ...others } = this.#machines;
    if (machine !== undefined) await this.#unlink(machine);
    await this.options.control.call(supervisorMethods.removeRemoteHost, { name });
    for (const known of [this.#linked, this.#routed, this.#missingSinceMs]) known.delete(name);
    this.#save(others);
  }

  async #decide(request: CSR): Promise<void> {
    const text = Buffer.from(request.spec.request, "base64").toString();
    const message = approvalOfRemoteNode(request, await parseSigningRequest(text), this.#machines);
    if (message === undefined) return;
    const now = new Date(this.options.clock.wallMs()).toISOString().replace(/\.\d+/, "");
    const approved = { type: "Approved", status: "True" as const, reason: "NodeOfLab", message, lastUpdateTime: now };
    const next: CSR = { ...request, status: { ...request.status, conditions: [approved] } };
    await this.options.client.update(resources.certificateSigningRequests, next, { subresource: "approval" }).catch(ignoring(isNotFound));
  }
}

/** Makes one end of a link here, and moves it into the network of the lab's world. */
export async function createLink(
  lab: Lab,
  link: Pick<RemoteLink, "id" | "port">,
  ends: { readonly local: string; readonly remote: string },
): Promise<void> {
  const device = linkDevice(link.id);
  await run("ip", ["-batch", "-"], { input: `${formatLink(link, ends)}link set ${device} netns ${readLabPid(lab) ?? 0}\n` });
}
