// Groups and versions that other servers answer: requests for them are passed on, in the name of whoever asks.
//
// Owns:  what is known of each extension server; the Available condition of its APIService.
// A1. An APIService with a service goes before this server's own resources of the same group and version.
// A2. The other server learns who asks from headers that only this server, by its certificate, may set; the client's own are dropped.
// A3. Only the probe of /apis/<group>/<version> decides availability. A failure of discovery makes the version stale, and nothing else.
// Source: k8s.io/kube-aggregator pkg/apiserver/handler_proxy.go, pkg/controllers/status/remote.
import { formatTime, semanticEqual } from "@lenj/apimachinery";
import { attempt, type Clock, type Logger, Notifier, startDeadline, type TaskGroup } from "@lenj/base";
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import type { apiregistrationv1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader } from "../auth/ports.js";
import { aggregatedType } from "../core/media-type.js";
import type { DirectWriter } from "../handlers/direct-writer.js";
import type { Relay, RelayTarget } from "../proxy/relay.js";
import { endpointOfService } from "../proxy/service-location.js";
import type { RequestRecord } from "../request/record.js";
import type { Exchange } from "../rest/exchange.js";
import { sendText } from "../rest/respond.js";
import { type APIService, type Finding, findObstacle, passed } from "./availability.js";
import { aggregatorUser, identityHeaders, passOn } from "./pass-on.js";
import { type RemoteVersion, resourcesOfAggregated, resourcesOfLegacy } from "./remote-group.js";

const resource = { group: "apiregistration.k8s.io", resource: "apiservices" } as const;
/** Servers that answered are asked again after this, others sooner. */
const checkIntervalMs = 30_000;
const retryIntervalMs = 2_000;
const answerTimeoutMs = 5_000;

export interface AggregatorTools {
  readonly reader: ObjectReader;
  readonly relay: Relay;
  readonly writer: DirectWriter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** By which extension servers know this one. */
  readonly client: (() => { readonly cert?: string; readonly key?: string }) | undefined;
  readonly connectTimeoutMs: number;
}

export class Aggregator {
  readonly #tools: AggregatorTools;
  /** By "group/version". */
  readonly #services = new Map<string, APIService>();
  readonly #known = new Map<string, RemoteVersion>();
  readonly #available = new Set<string>();
  #versions: readonly RemoteVersion[] = [];
  readonly #changes = new Notifier();

  constructor(tools: AggregatorTools) {
    this.#tools = tools;
  }

  /** Another array whenever something changed. */
  get versions(): readonly RemoteVersion[] {
    return this.#versions;
  }

  start(tasks: TaskGroup): void {
    const { reader } = this.#tools;
    const onBackend = (before: KubeObject | undefined, after: KubeObject | undefined): void => {
      const { namespace, name, labels } = (after ?? before)?.metadata ?? {};
      const serviceName = labels?.["kubernetes.io/service-name"] ?? name;
      for (const { spec } of this.#services.values())
        if (spec?.service?.namespace === namespace && spec?.service?.name === serviceName) this.#changes.notify();
    };
    const stops = [
      reader.observe<APIService>(resource, (before, after) => this.#onChange(before, after)),
      reader.observe({ group: "", resource: "services" }, onBackend),
      reader.observe({ group: "discovery.k8s.io", resource: "endpointslices" }, onBackend),
    ];
    tasks.run("extension servers", async (signal) => {
      try {
        await this.#run(signal);
      } finally {
        for (const stop of stops) stop();
      }
    });
  }

  /** Passes the request on when another server answers it; false: it is this server's own. */
  async serve(exchange: Exchange, record: RequestRecord, signal: AbortSignal): Promise<boolean> {
    if (this.#services.size === 0) return false;
    const [, root, group, version] = exchange.path.replace(/^\/openapi\/v3(?=\/apis\/)/, "").split("/");
    const name = `${group}/${version}`;
    const service = root === "apis" ? this.#services.get(name) : undefined;
    if (service === undefined) return false;
    if (!this.#available.has(name)) {
      await sendText(exchange, 503, "service unavailable\n");
      return true;
    }
    const target = this.#targetOf(service, `${exchange.path}${exchange.rawQuery}`);
    await passOn(this.#tools.relay, exchange, target, { ...identityHeaders(record.actor), ...record.timing.span?.headers }, signal);
    return true;
  }

  #onChange(before: APIService | undefined, after: APIService | undefined): void {
    const nameOf = ({ spec }: APIService): string => `${spec?.group ?? ""}/${spec?.version ?? ""}`;
    if (after?.spec?.service !== undefined && before?.spec?.service !== undefined) {
      this.#services.set(nameOf(after), after);
      // As upstream, it stays available until a check of the new spec fails.
      if (!semanticEqual(before.spec, after.spec)) this.#changes.notify();
      return;
    }
    if (before !== undefined && this.#services.delete(nameOf(before))) {
      this.#available.delete(nameOf(before));
      this.#note(nameOf(before), undefined);
    }
    if (after?.spec?.service === undefined) return;
    this.#services.set(nameOf(after), after);
    this.#note(nameOf(after), unknownVersion(after));
    this.#changes.notify();
  }

  #note(name: string, version: RemoteVersion | undefined): void {
    if (semanticEqual(this.#known.get(name), version)) return;
    if (version === undefined) this.#known.delete(name);
    else this.#known.set(name, version);
    this.#versions = [...this.#known.values()];
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#tools;
    while (!signal.aborted) {
      await Promise.all([...this.#services].map(([name, service]) => this.#check(name, service, signal)));
      const isCalm = this.#available.size === this.#services.size && this.#versions.every(({ freshness }) => freshness === "Current");
      await this.#changes.wait(clock, this.#services.size === 0 ? undefined : isCalm ? checkIntervalMs : retryIntervalMs, signal);
    }
  }

  async #check(name: string, service: APIService, signal: AbortSignal): Promise<void> {
    const { clock, logger, reader, writer } = this.#tools;
    const obstacle = findObstacle(reader, service);
    const [finding, version] = obstacle === undefined ? await this.#ask(name, service, signal) : [obstacle, unknownVersion(service)];
    if (signal.aborted) return;
    // It may have changed or gone meanwhile; then it is checked anew.
    const present = this.#services.get(name);
    if (present === undefined || !semanticEqual(present.spec, service.spec)) return;
    this.#note(name, version);
    if (finding === passed) this.#available.add(name);
    else this.#available.delete(name);
    const next = withAvailability(present, finding, clock.wallMs());
    if (next === undefined) return;
    await writer.update(resource, undefined, next, signal, "status").catch((error: unknown) => {
      if (!signal.aborted) logger.warn("Cannot update the availability of an APIService", { apiService: service.metadata?.name, error });
    });
  }

  /** A3. Not every extension server has both forms of discovery, or describes its types. */
  async #ask(name: string, service: APIService, signal: AbortSignal): Promise<[Finding, RemoteVersion]> {
    const deadline = startDeadline(this.#tools.clock, answerTimeoutMs, signal);
    const get = async (path: string, accept = "application/json"): Promise<unknown> => {
      const target = this.#targetOf(service, path);
      const headers = { ...identityHeaders(aggregatorUser), accept };
      const url = `https://${target.host}:${target.port}${path}`;
      const { code, text } = await this.#tools.relay.get(target, { headers, signal: deadline.signal }).catch((cause: Error) => {
        throw new Error(`failing or missing response from ${url}: Get "${url}": ${cause.message}`, { cause });
      });
      if (code < 200 || code > 299) throw new Error(`failing or missing response from ${url}: bad status from ${url}: ${code}`);
      return attempt(() => JSON.parse(text));
    };
    const results = await Promise.allSettled([get(`/apis/${name}`), get("/apis", aggregatedType), get("/openapi/v3")]);
    deadline.cancel();
    const [legacy, aggregated, openapi] = results.map((result) => (result.status === "fulfilled" ? result.value : undefined));
    const version = unknownVersion(service);
    const resources = attempt(() => resourcesOfAggregated(aggregated, version) ?? resourcesOfLegacy(legacy));
    const { paths } = (openapi ?? {}) as { paths?: Readonly<Record<string, { serverRelativeURL?: string }>> };
    const [probe] = results;
    return [
      probe.status === "fulfilled" ? passed : { status: "False", reason: "FailedDiscoveryCheck", message: probe.reason.message },
      { ...version, ...(resources && { resources, freshness: "Current" }), openapiURL: paths?.[`apis/${name}`]?.serverRelativeURL },
    ];
  }

  #targetOf({ spec }: APIService, path: string): RelayTarget {
    const { name = "", namespace = "", port = 443 } = spec?.service ?? {};
    const { client, connectTimeoutMs, reader } = this.#tools;
    const ca = decodeUTF8(decodeBase64(spec?.caBundle ?? ""));
    return {
      scheme: "https",
      ...endpointOfService(reader, namespace, name, String(port)),
      path,
      tls: {
        ...client?.(),
        ca: ca === "" ? undefined : ca,
        isVerified: spec?.insecureSkipTLSVerify !== true,
        servername: `${name}.${namespace}.svc`,
      },
      connectTimeoutMs,
    };
  }
}

function unknownVersion({ spec }: APIService): RemoteVersion {
  const { group = "", version = "", groupPriorityMinimum = 0, versionPriority = 0 } = spec ?? {};
  return { group, version, groupPriorityMinimum, versionPriority, resources: [], freshness: "Stale" };
}

function withAvailability(service: APIService, finding: Finding, nowMs: number): APIService | undefined {
  const conditions = service.status?.conditions ?? [];
  const old = conditions.find(({ type }) => type === "Available");
  if (old?.status === finding.status && old.reason === finding.reason && old.message === finding.message) return undefined;
  const lastTransitionTime = old?.status === finding.status ? old.lastTransitionTime : formatTime(nowMs);
  const next = { type: "Available", ...finding, lastTransitionTime } as apiregistrationv1.APIServiceCondition;
  return { ...service, status: { ...service.status, conditions: [...conditions.filter(({ type }) => type !== "Available"), next] } };
}
