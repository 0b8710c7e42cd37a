// Puts the api-server together without a socket: store, caches, handlers, the pipeline that all fronts use; and takes it apart again.
//
// Owns:  every part it creates; close() ends them all.
// Not:   listeners (see server.ts), flags and files (see main.ts).

import type { ResourceDeclaration } from "@lenj/apimachinery";
import { generateUID } from "@lenj/apimachinery";
import { createSchemaRegistry } from "@lenj/apimachinery/schema";
import { type Clock, delay, kubernetesRelease, pollUntil, startDeadline, TaskGroup } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { isGateOn } from "@lenj/component-base/emulation";
import type { Registry } from "prom-client";
import { socketRelay } from "#network";
import { AdmissionChain } from "./admission/chain.js";
import { createAdmission } from "./admission/index.js";
import { Aggregator } from "./aggregation/aggregator.js";
import { registerAvailabilityMetrics } from "./aggregation/availability-metrics.js";
import { Peers } from "./aggregation/peers.js";
import { noAuditor } from "./audit/auditor.js";
import { StartupAuthorizer } from "./auth/authorization/startup.js";
import type { ObjectReader } from "./auth/ports.js";
import { setTokenDefaults } from "./auth/service-accounts/token-requests.js";
import { startBackground, type Warming } from "./background.js";
import { apiServicesHook, followDefinitions } from "./bootstrap/api-services.js";
import { clusterAuthenticationHook } from "./bootstrap/cluster-authentication.js";
import { flowControlHook } from "./bootstrap/flow-control-objects.js";
import { systemObjectHooks } from "./bootstrap/system-objects.js";
import type { CacheFreshness } from "./core/feed.js";
import { CustomResources, definitionExtension } from "./custom/definitions.js";
import { ApiFaults } from "./faults/api-faults.js";
import { withFaultRoute } from "./faults/fault-route.js";
import { actionHandlers } from "./handlers/actions.js";
import { componentStatuses } from "./handlers/component-status.js";
import { DirectWriter } from "./handlers/direct-writer.js";
import type { HandlerContext } from "./handlers/handler-context.js";
import { ManagedFieldsTracker } from "./handlers/managed-fields.js";
import { createNamespaceExtension } from "./handlers/namespaces.js";
import { WriteJournal } from "./handlers/write-journal.js";
import { kubeletSummaries } from "./metrics-api/kubelet-summary.js";
import { UsageReader } from "./metrics-api/usage-reader.js";
import { runHooks } from "./post-start-hooks.js";
import { createProxies } from "./proxy/subresource-proxies.js";
import { reportDangling } from "./request/fairness/dangling.js";
import { fairFlowControl } from "./request/fairness/fair-flow-control.js";
import { type FlowControl, maxInFlight } from "./request/flow-control.js";
import { Impersonator } from "./request/impersonation.js";
import { createImpersonationMetrics } from "./request/impersonation-metrics.js";
import { Interceptors } from "./request/interception.js";
import { Pipeline } from "./request/pipeline.js";
import { createRequestMetrics } from "./request/request-metrics.js";
import { TimeSlicer } from "./request/time-slicer.js";
import { CacheReader } from "./resources/cache-reader.js";
import { LiveResources } from "./resources/live-resources.js";
import { createObjectChanger } from "./resources/object-changer.js";
import { createOpenAPISource, fingerprintOf } from "./resources/openapi-documents.js";
import { SchemaCodec } from "./resources/schema-codec.js";
import type { ServedResources } from "./resources/served-resources.js";
import { StoreFeed } from "./resources/store-feed.js";
import { createDocumentHandler } from "./rest/documents.js";
import { RESTFront } from "./rest/front.js";
import { withJournalRoute } from "./rest/journal-route.js";
import { registerHealth } from "./server-health.js";
import { AddressAllocator } from "./services/address-allocator.js";
import { PortAllocator } from "./services/port-allocator.js";
import { createServiceExtension, type ServiceAllocators } from "./services/service-extension.js";
import { DefaultServiceCIDR, ServiceRanges } from "./services/service-ranges.js";
import type { APIServerSettings, ServerContext } from "./settings.js";

export { parseIPRange } from "./core/ip-range.js";
export { parsePortRange } from "./core/port-bitmap.js";
export type { WebhookCaller, WebhookTarget } from "./core/webhook.js";
export { releaseDeclarations } from "./emulation/release-api.js";
export type { Relay, RelayOptions, RelayTarget } from "./proxy/relay.js";
export type { InterceptedRequest, Interceptor } from "./request/interception.js";
export type { APIServerSettings, ServerContext } from "./settings.js";

/** An api-server that answers whoever calls its pipeline; nothing listens. */
export interface APIServer {
  readonly handlerContext: HandlerContext;
  /** The way of every request. */
  readonly pipeline: Pipeline;
  readonly rest: RESTFront;
  readonly faults: ApiFaults;
  readonly reader: CacheReader;
  readonly writer: DirectWriter;
  readonly live: LiveResources;
  /** How far the server has read the store. */
  readonly freshness: CacheFreshness;
  /** Resolves when the server cannot go on. */
  readonly failed: Promise<Error>;
  /** Starts what runs beside the requests; the ports are where clients reach the server. Call once. */
  start(port: number, grpcPort?: number): void;
  /** First half of the end: readiness fails, the server leaves the kubernetes service, loops end. */
  retire(): Promise<void>;
  /** Second half: watches end, requests in work finish, everything closes. `endFronts` runs between the last two. */
  close(endFronts?: { readonly stopAccepting: () => void; readonly close: () => Promise<void> }): Promise<void>;
}

/** Requests in work at the end get this long. */
const drainTimeoutMs = 10_000;
/** The store may be gone already at the end; nobody waits long for it. */
const leaveTimeoutMs = 3_000;
const extensionConnectTimeoutMs = 5_000;

export async function createAPIServer(settings: APIServerSettings, context: ServerContext): Promise<APIServer> {
  const { clock, logger, random, health, metrics } = context;
  const { storage, keyRoot, relay = socketRelay() } = settings;
  const schemas = createSchemaRegistry(settings.schemaTable);
  const codec = new SchemaCodec({
    schemas,
    storageMediaType: settings.storageMediaType,
    defaultsOf: (kind) => (kind.kind === "TokenRequest" ? setTokenDefaults : live.current.byKind(kind)?.declaration.defaults),
  });
  const feed = new StoreFeed({ storage, clock, logger, keyRoot });
  const separateStores = (settings.separateStores ?? []).map((store) => ({
    ...store,
    feed: new StoreFeed({ storage: store.storage, clock, logger, keyRoot }),
  }));
  const feeds = [feed, ...separateStores.map((store) => store.feed)];
  const caches: Warming = {
    warm: Promise.all(feeds.map(({ warm }) => warm)).then(() => {}),
    get isWarm() {
      return feeds.every(({ isWarm }) => isWarm);
    },
  };
  const slicer = new TimeSlicer(clock);
  const live = new LiveResources({ storage, feed, separateStores, clock, slicer, logger, keyRoot });
  const resources = (): ServedResources => live.current;
  live.addBuiltins(
    settings.declarations.map((declaration) => withEventTTL(declaration, settings.eventTTLSeconds)),
    codec,
  );
  const reader = new CacheReader(resources);
  const webhooks = settings.createWebhooks?.(reader) ?? noWebhooks;
  const auth = await settings.createAuth({ reader });
  const admission = createAdmission({
    reader,
    clock,
    random,
    changer: createObjectChanger(resources),
    resources,
    webhooks,
    authorizer: auth.authorizer,
    create: (resource, object, signal) => writer.create(resource, undefined, object, signal),
    ...settings.admission,
  });
  const usage = new UsageReader(reader, settings.askKubelet ?? kubeletSummaries(reader, settings.kubelets, relay), clock);
  const handlerContext: HandlerContext = {
    clock,
    random,
    logger,
    resources,
    release: settings.emulation?.release ?? kubernetesRelease,
    isGateOn: (gate) => isGateOn(gate, settings.emulation ?? { release: kubernetesRelease, gates: {} }),
    codec,
    storage,
    interceptors: new Interceptors(),
    slicer,
    minRequestTimeoutMs: settings.minRequestTimeoutMs,
    hasWatchCache: settings.hasWatchCache,
    parseLargeYAML: settings.parseLargeYAML,
    journal: new WriteJournal(clock),
    admission: new AdmissionChain(settings.admission.plugins ?? admission.plugins),
    managedFields: new ManagedFieldsTracker({ resources, clock }),
    reviews: auth.reviews,
    actions: actionHandlers((budget, signal) =>
      writer.update({ group: "policy", resource: "poddisruptionbudgets" }, budget.metadata?.namespace, budget, signal, "status"),
    ),
    computed: new Map([
      ["/componentstatuses", componentStatuses(settings.components ?? new Map())],
      ["metrics.k8s.io/nodes", usage.nodes],
      ["metrics.k8s.io/pods", usage.pods],
    ]),
    proxies: createProxies(reader, settings.kubelets, relay),
  };
  const writer: DirectWriter = new DirectWriter(handlerContext);
  const ranges = new ServiceRanges(settings.serviceRanges, reader);
  const allocators: ServiceAllocators = {
    addresses: settings.serviceRanges.map(({ family }) => new AddressAllocator(family, { ranges, reader, writer, random })),
    ports: new PortAllocator(settings.nodePortRange, { storage, codec, random, keyRoot }),
  };
  const namespaces = live.current.preferred("", "namespaces");
  const definitions = live.current.preferred("apiextensions.k8s.io", "customresourcedefinitions");
  live.extend(
    new Map([
      ["/services", createServiceExtension(allocators, { writer, logger })],
      ...(namespaces === undefined ? [] : [["/namespaces", createNamespaceExtension(namespaces.declaration)] as const]),
      ...(definitions === undefined
        ? []
        : [["apiextensions.k8s.io/customresourcedefinitions", definitionExtension(definitions.declaration)] as const]),
    ]),
  );
  const startup = new StartupAuthorizer(auth.authorizer, clock);
  const pipeline = new Pipeline({
    clock,
    interceptors: handlerContext.interceptors,
    authenticator: auth.authenticator,
    authorizer: startup,
    impersonator: new Impersonator(handlerContext.isGateOn("ConstrainedImpersonation"), createImpersonationMetrics(metrics, clock)),
    flowControl: createFlowControl(settings, { reader, clock, metrics }),
    requestTimeoutMs: settings.requestTimeoutMs,
    allowAnonymous: auth.anonymous?.enabled ?? settings.allowAnonymous,
    ...(auth.anonymous?.paths !== undefined && { anonymousPaths: auth.anonymous.paths }),
    auditor: settings.auditor ?? noAuditor,
    startSpan: settings.startSpan,
    metrics: createRequestMetrics(metrics),
    newAuditID: () => generateUID(random),
  });
  const aggregator = new Aggregator({
    relay,
    reader,
    writer,
    clock,
    logger,
    client: settings.proxyClient,
    connectTimeoutMs: extensionConnectTimeoutMs,
  });
  const peers = settings.peers && new Peers({ ...settings.peers, reader, clock, random, resources, client: settings.proxyClient });
  const faults = new ApiFaults(handlerContext);
  const documents = createDocumentHandler({
    resources,
    remote: () => aggregator.versions,
    ofPeers: () => peers?.versions ?? noVersions,
    openapi: createOpenAPISource({
      slicer,
      registry: schemas,
      resources,
      loadDescriptions: settings.loadDescriptions,
      fingerprint: fingerprintOf(JSON.stringify(settings.schemaTable)),
    }),
    build: settings.build,
    health,
    metrics,
    metricsPage: settings.metricsPage,
    serverAddress: () => `${settings.advertiseAddress}:${port}`,
    wellKnown: auth.documents,
    pages: settings.pages,
  });
  const routes = withJournalRoute(documents, handlerContext.journal);
  const rest = new RESTFront({
    context: handlerContext,
    responseCompression: settings.responseCompression,
    pipeline,
    delegates: peers === undefined ? [aggregator] : [aggregator, peers],
    nonResource: settings.apiFaults === undefined ? routes : withFaultRoute(routes, faults, settings.apiFaults),
  });
  let isStopping = false;
  let endReports = (): void => {};
  let port = 0;
  registerHealth(health, settings, { clock, caches, isStopping: () => isStopping });
  const tasks = new TaskGroup();
  // One listener a background loop is no leak.
  allowListeners(tasks.signal);
  const newUID = (): string => generateUID(random);
  new CustomResources({ live, reader, writer, clock, logger, schemas, webhooks, newUID }).start(tasks);
  aggregator.start(tasks);
  peers?.start(tasks);
  tasks.signal.addEventListener("abort", registerAvailabilityMetrics(metrics, reader));
  followDefinitions(tasks, { live, reader, writer, clock, logger, warm: caches.warm });
  for (const one of feeds) one.start();
  let background: ReturnType<typeof startBackground> | undefined;
  let retired: Promise<void> | undefined;
  const retire = (): Promise<void> =>
    (retired ??= (async () => {
      isStopping = true;
      await tasks.close();
      const deadline = startDeadline(clock, leaveTimeoutMs);
      await background
        ?.leave(deadline.signal)
        .catch((error: unknown) => logger.warn("Cannot remove this server from the endpoints of its Services", { error }));
      deadline.cancel();
      if (settings.shutdownDelayMs > 0) await delay(clock, settings.shutdownDelayMs);
    })());
  let closed: Promise<void> | undefined;
  return {
    handlerContext,
    pipeline,
    rest,
    faults,
    reader,
    writer,
    live,
    freshness: feed,
    failed: Promise.race([...feeds, tasks].map(({ failed }) => failed)),
    start: (servingPort, grpcPort) => {
      void caches.warm.then(() => {
        if (settings.isFair === true && closed === undefined)
          endReports = reportDangling({ reader, clock, changer: createObjectChanger(resources) });
      });
      startup.onStarting();
      port = servingPort;
      background = startBackground(tasks, { settings, context, reader, writer, feed: caches, allocators, port, grpcPort, faults });
      const ownHooks = [
        ...systemObjectHooks(new DefaultServiceCIDR(settings.serviceRanges, { reader, writer, clock, logger })),
        ...(settings.isFair === true ? [flowControlHook] : []),
        apiServicesHook(() => live.current.groups),
        ...(settings.clusterAuthentication === undefined ? [] : [clusterAuthenticationHook(settings.clusterAuthentication)]),
      ];
      runHooks(tasks, [...ownHooks, ...auth.hooks, ...admission.hooks], {
        reader,
        writer,
        feed: caches,
        health,
        context,
        onDone: () => startup.onStarted(),
      });
    },
    retire,
    close: (fronts) =>
      (closed ??= (async () => {
        await retire();
        live.endWatchers();
        handlerContext.interceptors.endHeldWatches();
        fronts?.stopAccepting();
        await pollUntil(() => pipeline.inFlight === 0, { clock, intervalMs: 20, timeoutMs: drainTimeoutMs });
        await fronts?.close();
        await Promise.all(feeds.map((one) => one.close()));
        live.close();
        webhooks.close();
        endReports();
        await admission.close();
        await auth.close();
      })()),
  };
}

const noVersions = [] as const;
const noWebhooks = { call: () => Promise.reject(new Error("this server calls no webhooks")), close: () => {} };

function createFlowControl(settings: APIServerSettings, ports: { reader: ObjectReader; clock: Clock; metrics: Registry }): FlowControl {
  const { maxRequestsInFlight: readOnly, maxMutatingRequestsInFlight: mutating, requestTimeoutMs } = settings;
  // No limit on one of them is no limit on the whole.
  if (settings.isFair !== true || readOnly === 0 || mutating === 0) return maxInFlight({ readOnly, mutating });
  return fairFlowControl({ ...ports, seatsMax: readOnly + mutating, waitMsMax: requestTimeoutMs / 4 });
}

function withEventTTL(declaration: ResourceDeclaration, ttlSeconds: number): ResourceDeclaration {
  const { storage } = declaration;
  return storage?.ttlSeconds === undefined ? declaration : { ...declaration, storage: { ...storage, ttlSeconds } };
}
