// The api-server's own assembly on a store in memory, without what runs beside the requests: for tests of handlers and fronts.
import type { ResourceDeclaration } from "@lenj/apimachinery";
import { createSchemaRegistry, type SchemaRegistry } from "@lenj/apimachinery/schema";
import { type Clock, defined, type Logger, SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { HealthChecks } from "@lenj/component-base";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { Registry } from "prom-client";
import type { AdmissionPlugin } from "../admission/ports.js";
import { type APIServer, createAPIServer } from "../assembly.js";
import { unaudited } from "../audit/notes.js";
import type { AuthModule, Authorizer } from "../auth/ports.js";
import { reviewHandlers } from "../auth/reviews/handlers.js";
import { Warnings } from "../core/warnings.js";
import type { WebhookCaller } from "../core/webhook.js";
import type { Call } from "../handlers/call.js";
import { endpointOf, findSubresource, type ServedResource } from "../resources/served-resources.js";
import type { APIServerSettings } from "../settings.js";
import { testDeclarations } from "./declarations.js";
import { MemoryStorage } from "./memory-storage.js";
import { openAuth, openSettings } from "./settings.js";

export interface TestAssemblyOptions {
  readonly declarations?: readonly ResourceDeclaration[];
  /** All there are. Default: none. */
  readonly plugins?: readonly AdmissionPlugin[] | "those of a server";
  readonly emulation?: APIServerSettings["emulation"];
  readonly clock?: ManualClock;
  readonly logger?: Logger;
  readonly storage?: MemoryStorage;
  readonly components?: APIServerSettings["components"];
  readonly kubelets?: APIServerSettings["kubelets"];
  readonly serviceRanges?: APIServerSettings["serviceRanges"];
  readonly responseCompression?: boolean;
  readonly webhooks?: WebhookCaller;
  /** It answers reviews, too. Default: everybody may do everything. */
  readonly authorizer?: Authorizer;
  readonly createAuth?: APIServerSettings["createAuth"];
}

export interface TestAssembly extends AsyncDisposable, Pick<APIServer, "handlerContext" | "pipeline" | "rest" | "reader" | "writer"> {
  readonly schemas: SchemaRegistry;
  readonly storage: MemoryStorage;
  readonly clock: ManualClock;
  call(resource: string, about?: { namespace?: string; name?: string; subresource?: string; signal?: AbortSignal }): Call;
  /** Resolves once the caches have everything that was written. */
  caughtUp(): Promise<void>;
  close(): Promise<void>;
}

let schemas: SchemaRegistry | undefined;

export async function startTestAssembly(options: TestAssemblyOptions = {}): Promise<TestAssembly> {
  const { declarations = testDeclarations, plugins = [], logger = silentLogger, storage = new MemoryStorage() } = options;
  const { clock = new ManualClock(), webhooks, authorizer } = options;
  const settings = openSettings(storage);
  const server = await createAPIServer(
    {
      ...settings,
      declarations,
      responseCompression: options.responseCompression,
      admission: { ...settings.admission, ...(typeof plugins !== "string" && { plugins }) },
      ...defined({
        emulation: options.emulation,
        components: options.components,
        kubelets: options.kubelets,
        serviceRanges: options.serviceRanges,
        createAuth: options.createAuth,
      }),
      ...(authorizer !== undefined && {
        createAuth: () => Promise.resolve({ ...openAuth, authorizer, reviews: reviewsBy(authorizer, clock) }),
      }),
      ...(webhooks !== undefined && { createWebhooks: () => ({ call: webhooks.call.bind(webhooks), close: () => {} }) }),
    },
    { clock, random: new SeededRandom(1), logger, metrics: new Registry(), health: new HealthChecks() },
  );
  const { handlerContext, pipeline, rest, reader, writer, live } = server;
  const caughtUp = async (): Promise<void> => {
    // The watch in memory delivers within a few turns of the loop.
    while (server.freshness.revision < storage.revision) await new Promise<void>((resolve) => setImmediate(resolve));
  };
  await caughtUp();
  schemas ??= createSchemaRegistry(loadSchemaTable());
  return {
    handlerContext,
    pipeline,
    rest,
    reader,
    writer,
    schemas,
    storage,
    clock,
    caughtUp,
    call: (resource, about = {}) => {
      const served = live.current.all.find(({ declaration }) => declaration.plural === resource) as ServedResource;
      const { declaration } = served;
      return {
        endpoint: endpointOf(served, findSubresource(declaration, about.subresource ?? "")),
        namespace: about.namespace ?? (declaration.scope === "Namespaced" ? "default" : ""),
        name: about.name ?? "",
        user: { username: "tester", groups: ["system:authenticated"] },
        userAgent: "tester/1",
        auditID: "audit",
        signal: about.signal ?? new AbortController().signal,
        warnings: new Warnings(),
        audit: unaudited,
      };
    },
    close: () => server.close(),
    [Symbol.asyncDispose]: () => server.close(),
  };
}

function reviewsBy(authorizer: Authorizer, clock: Clock): AuthModule["reviews"] {
  const serviceAccounts = { check: () => Promise.resolve({ outcome: "none" } as const) };
  return reviewHandlers({ authenticator: openAuth.authenticator, serviceAccounts, authorizer, audiences: [], clock });
}
