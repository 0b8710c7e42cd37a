// What an API server is built from.
import type { ResourceDeclaration } from "@lenj/apimachinery";
import type { DescriptionTable, SchemaTable } from "@lenj/apimachinery/schema";
import type { Clock, Logger, Random } from "@lenj/base";
import type { HealthChecks } from "@lenj/component-base";
import type { Emulation } from "@lenj/component-base/emulation";
import type { ApiFaultSet } from "@lenj/faults";
import type { Registry } from "prom-client";
import type { PodSecurityObserver } from "./admission/pod-security/plugin.js";
import type { AdmissionDependencies, AdmissionPlugin, PluginRules } from "./admission/ports.js";
import type { WebhookObserver } from "./admission/webhooks/webhooks.js";
import type { PeerSettings } from "./aggregation/peers.js";
import type { Auditor } from "./audit/auditor.js";
import type { AuthModule, ObjectReader } from "./auth/ports.js";
import type { ClusterAuthentication } from "./bootstrap/cluster-authentication.js";
import type { YAMLParser } from "./core/codec.js";
import type { IPRange } from "./core/ip-range.js";
import type { PortRange } from "./core/port-bitmap.js";
import type { ObjectStorage } from "./core/storage.js";
import type { BuildFacts } from "./core/version.js";
import type { WebhookCaller } from "./core/webhook.js";
import type { ComponentCheck } from "./handlers/component-status.js";
import type { AskKubelet } from "./metrics-api/usage-reader.js";
import type { Relay } from "./proxy/relay.js";
import type { KubeletAccess } from "./proxy/subresource-proxies.js";
import type { PipelineOptions } from "./request/pipeline.js";
import type { CacheReader } from "./resources/cache-reader.js";
import type { StorageMediaType } from "./resources/schema-codec.js";
import type { Answer } from "./rest/respond.js";

export interface ServerContext {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: Registry;
  readonly health: HealthChecks;
}

export interface MetricsPage {
  read(): Promise<string>;
  reset(): void;
}

/** A store of its own for some built-in resources. */
export interface SeparateStore extends Pick<APIServerSettings, "storage" | "compact"> {
  /** As `GROUP/RESOURCE`. */
  readonly resources: readonly string[];
}

/** What the api-server is built from. */
export interface APIServerSettings {
  readonly declarations: readonly ResourceDeclaration[];
  readonly schemaTable: SchemaTable;
  /** For what the handlers do; the declarations carry their own rules. Default: the default release. */
  readonly emulation?: Emulation;
  readonly loadDescriptions: () => Promise<DescriptionTable>;
  /** Absent where there are no threads: in browsers and simulations. */
  readonly parseLargeYAML?: YAMLParser;
  readonly storage: ObjectStorage;
  readonly separateStores?: readonly SeparateStore[];
  /** Ends with a slash. */
  readonly keyRoot: string;
  readonly storageMediaType: StorageMediaType;
  readonly createAuth: (tools: { readonly reader: CacheReader }) => Promise<AuthModule>;
  readonly admission: PluginRules &
    WebhookObserver &
    PodSecurityObserver &
    Pick<AdmissionDependencies, "enabled" | "disabled" | "deniesPrivileged" | "tolerationSeconds"> & {
      /** In place of the built-in ones. */
      readonly plugins?: readonly AdmissionPlugin[];
    };
  /** Default: nothing is written down. */
  readonly auditor?: Auditor;
  /** Default: nothing is traced. */
  readonly startSpan?: PipelineOptions["startSpan"];
  /** The API faults to start with. If it is set, administrators can replace them over REST. */
  readonly apiFaults?: ApiFaultSet;
  readonly allowAnonymous: boolean;
  readonly maxRequestsInFlight: number;
  readonly maxMutatingRequestsInFlight: number;
  /** Shares both limits among flows of requests, instead of refusing whoever comes late. */
  readonly isFair?: boolean;
  readonly requestTimeoutMs: number;
  /** A watch without a timeout ends after this and up to twice this. Default: half an hour. */
  readonly minRequestTimeoutMs?: number;
  /** False: lists behave as upstream's do without its watch cache. */
  readonly hasWatchCache?: boolean;
  readonly advertiseAddress: string;
  readonly build: BuildFacts;
  readonly kubelets: KubeletAccess;
  /** In place of the kubelets themselves, where nodes have none. */
  readonly askKubelet?: AskKubelet;
  /** Whether large responses are compressed for clients that accept gzip. Default: unless the client connects over loopback. */
  readonly responseCompression?: boolean | undefined;
  /** Carries logs, exec, proxies and aggregated APIs. Default: sockets. */
  readonly relay?: Relay | undefined;
  /** Whose health `componentstatuses` tells, by name. */
  readonly components?: ReadonlyMap<string, ComponentCheck>;
  /** Default: none is called, which fails what asks for one. */
  readonly createWebhooks?: (reader: ObjectReader) => WebhookCaller & { close(): void };
  /** The certificate by which extension servers know this one. */
  readonly proxyClient?: () => { readonly cert?: string; readonly key?: string };
  /** Passes requests for resources that this server lacks to the API servers that have them. Default: they are not found. */
  readonly peers?: PeerSettings | undefined;
  /** Default: the registry as it is, without a reset. */
  readonly metricsPage?: MetricsPage;
  /** Further paths outside the resource API, such as /statusz. */
  readonly pages?: ReadonlyMap<string, (answer: Answer) => Promise<void>>;
  /** What extension servers have to know to believe the same clients. */
  readonly clusterAuthentication?: () => ClusterAuthentication;
  /** The primary family first; at least one. */
  readonly serviceRanges: readonly IPRange[];
  readonly nodePortRange: PortRange;
  readonly kubernetesServiceNodePort: number;
  /** Compacts the store until aborted; undefined: nobody here does. */
  readonly compact: ((signal: AbortSignal, isPaused: () => boolean) => Promise<void>) | undefined;
  readonly shutdownDelayMs: number;
  /** How long resources that expire are kept. */
  readonly eventTTLSeconds: number;
}
