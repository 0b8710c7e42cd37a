// Built-in resources that this server lacks and another API server has, as during an upgrade: their requests are passed on.
//
// Owns:  what each peer serves. It is read once for each of the peer's starts.
// P1. A request is passed on at most once.
// P2. A peer counts while it renews its identity Lease.
// Source: k8s.io/apiserver pkg/util/peerproxy; KEP-4020.
import { type Clock, pause, type Random, startDeadline, type TaskGroup } from "@lenj/base";
import type { coordinationv1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader } from "../auth/ports.js";
import { peerAddressAnnotation } from "../bootstrap/identity-lease.js";
import type { AggregatedDiscovery } from "../core/discovery.js";
import { ownPriorities } from "../core/group-priorities.js";
import { aggregatedType } from "../core/media-type.js";
import type { Relay, RelayTarget } from "../proxy/relay.js";
import type { RequestRecord } from "../request/record.js";
import type { ServedResources } from "../resources/served-resources.js";
import type { Exchange } from "../rest/exchange.js";
import { aggregatorUser, identityHeaders, passOn } from "./pass-on.js";
import type { RemoteVersion } from "./remote-group.js";

export interface PeerSettings {
  readonly relay: Relay;
  /** Verifies the peers' serving certificates. */
  readonly ca: string;
  /** As `GROUP/VERSION`, of all releases. Custom resources are the same on every server. */
  readonly builtinVersions: ReadonlySet<string>;
}

export interface PeerTools extends PeerSettings {
  readonly reader: ObjectReader;
  readonly clock: Clock;
  readonly random: Random;
  readonly resources: () => ServedResources;
  readonly client: (() => { readonly cert?: string; readonly key?: string }) | undefined;
}

type Lease = KubeObject & coordinationv1.Lease;

const leases = { group: "coordination.k8s.io", resource: "leases" };
const proxiedHeader = "x-kubernetes-peer-proxied";
/** A Lease is renewed every ten seconds. */
const aliveMs = 25_000;
const refreshMs = 1_000;
const timeoutMs = 5_000;

export class Peers {
  /** By the holder of the Lease. */
  #known = new Map<string, { readonly address: string; readonly versions: readonly RemoteVersion[] }>();
  #versions: readonly RemoteVersion[] = [];

  constructor(private readonly tools: PeerTools) {}

  /** Those that only peers serve. Another array whenever they changed. */
  get versions(): readonly RemoteVersion[] {
    return this.#versions;
  }

  start(tasks: TaskGroup): void {
    tasks.run("peer discovery", async (signal) => {
      while (!signal.aborted) {
        await this.#refresh(signal);
        await pause(this.tools.clock, refreshMs, signal);
      }
    });
  }

  /** False: the request is this server's own, or nobody's. */
  async serve(exchange: Exchange, record: RequestRecord, signal: AbortSignal): Promise<boolean> {
    const { apiGroup, apiVersion, resource, isResourceRequest } = record.arrival.info;
    const { resources, builtinVersions, relay, random } = this.tools;
    if (!isResourceRequest || exchange.header(proxiedHeader) === "true") return false;
    if (!builtinVersions.has(`${apiGroup}/${apiVersion}`) || resources().find(apiGroup, apiVersion, resource) !== undefined) return false;
    if (this.#known.size === 0) await this.#refresh(signal);
    const has = ({ group, version, resources: listed }: RemoteVersion): boolean =>
      group === apiGroup && version === apiVersion && listed.some((one: { resource?: string }) => one.resource === resource);
    const able = [...this.#known.values()].filter(({ versions }) => versions.some(has));
    const peer = able.length === 0 ? undefined : able[random.below(able.length)];
    if (peer === undefined) return false;
    const target = this.#targetOf(peer.address, `${exchange.path}${exchange.rawQuery}`);
    await passOn(relay, exchange, target, { ...identityHeaders(record.actor), [proxiedHeader]: "true" }, signal);
    return true;
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    const { reader, clock, resources } = this.tools;
    const entries = await Promise.all(
      reader.list<Lease>(leases, "kube-system").map(async ({ metadata, spec: { holderIdentity = "", renewTime = "" } = {} }) => {
        const address = metadata?.annotations?.[peerAddressAnnotation];
        if (address === undefined || !(Date.parse(renewTime) + aliveMs > clock.wallMs())) return [];
        // One that does not respond is asked again in the next round.
        const versions = this.#known.get(holderIdentity)?.versions ?? (await this.#ask(address, signal).catch(() => undefined));
        return versions === undefined ? [] : [[holderIdentity, { address, versions }] as const];
      }),
    );
    const known = new Map(entries.flat());
    if (known.size === this.#known.size && [...known.keys()].every((holder) => this.#known.has(holder))) return;
    this.#known = known;
    this.#versions = [...known.values()]
      .flatMap(({ versions }) => versions)
      .filter(({ group, version }) => !resources().hasGroupVersion(group, version));
  }

  async #ask(address: string, signal: AbortSignal): Promise<RemoteVersion[]> {
    const { relay, clock, builtinVersions } = this.tools;
    const headers = { ...identityHeaders(aggregatorUser), accept: `${aggregatedType};profile=nopeer` };
    const deadline = startDeadline(clock, timeoutMs, signal);
    const { text } = await relay
      .get(this.#targetOf(address, "/apis"), { headers, signal: deadline.signal })
      .finally(() => deadline.cancel());
    return (JSON.parse(text) as AggregatedDiscovery).items.flatMap(({ metadata: { name: group }, versions }) =>
      versions
        .filter(({ version }) => builtinVersions.has(`${group}/${version}`))
        .map(({ version, resources = [] }) => ({
          group,
          version,
          resources,
          freshness: "Current",
          ...ownPriorities(group, version, false),
        })),
    );
  }

  #targetOf(address: string, path: string): RelayTarget {
    const { client, ca } = this.tools;
    const at = address.lastIndexOf(":");
    const [host, port] = [address.slice(0, at).replace(/^\[|\]$/g, ""), Number(address.slice(at + 1))];
    const tls = { ...client?.(), ca, isVerified: true, servername: "kubernetes.default.svc" };
    return { scheme: "https", host, port, path, tls, connectTimeoutMs: timeoutMs };
  }
}
