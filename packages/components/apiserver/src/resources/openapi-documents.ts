// OpenAPI documents, built on first request without blocking other requests, and kept.

import { OpenAPIDocuments } from "@lenj/apimachinery/openapi";
import type { DescriptionTable, SchemaRegistry } from "@lenj/apimachinery/schema";
import { KeyedLock } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { compress } from "#gzip";
import type { TimeSlicer } from "../request/time-slicer.js";
import type { OpenAPISource, SwaggerEncoding } from "../rest/openapi-routes.js";
import type { ServedResources } from "./served-resources.js";

export interface OpenAPISettings {
  readonly slicer: TimeSlicer;
  readonly registry: SchemaRegistry;
  readonly resources: () => ServedResources;
  readonly loadDescriptions: () => Promise<DescriptionTable>;
  /** Changes when the served types change. */
  readonly fingerprint: string;
}

interface Swagger {
  readonly gzipped: readonly Uint8Array[];
  readonly hash: string;
}

/** Nothing is loaded or built before the first request for it. The documents follow the resources. */
export function createOpenAPISource(settings: OpenAPISettings): OpenAPISource {
  const { slicer } = settings;
  let source: OpenAPIDocuments | undefined;
  let shown: ServedResources | undefined;
  const documents = oneAtATime(async (): Promise<OpenAPIDocuments> => {
    source ??= new OpenAPIDocuments({ ...settings, descriptions: await settings.loadDescriptions(), resources: [] });
    const resources = settings.resources();
    if (resources === shown) return source;
    const declarations = resources.all.flatMap(({ declaration, listing }) => (listing === "hidden" ? [] : declaration));
    await slicer.enqueue(source.prepare(declarations));
    source.replace(declarations);
    shown = resources;
    return source;
  });
  const swaggerOf = (encoding: SwaggerEncoding): (() => Promise<Swagger>) => {
    // Nearly every client takes gzip, and that is a twentieth of the size.
    let last: Swagger | undefined;
    return oneAtATime(async () => {
      const current = await documents();
      const hash = current.hash();
      if (last?.hash !== hash) last = { gzipped: await compress(await slicer.enqueue(current.buildSwagger(encoding))), hash };
      return last;
    });
  };
  const swaggers = { json: swaggerOf("json"), protobuf: swaggerOf("protobuf") };
  const groupBuilds = new KeyedLock();
  return {
    index: async () => encodeUTF8(JSON.stringify((await documents()).index())),
    document: (key) => groupBuilds.run(key, async () => slicer.enqueue((await documents()).buildDocument(key))),
    swagger: (encoding) => swaggers[encoding](),
  };
}

/** Callers that arrive during a run share the next one, so each gets a result that is at least as new as its call. */
function oneAtATime<T>(run: () => Promise<T>): () => Promise<T> {
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<T> | undefined;
  return () => {
    if (next !== undefined) return next;
    next = running.then(() => {
      next = undefined;
      return run();
    });
    // The callers get the failure; the next run tries again.
    running = next.catch(() => {});
    return next;
  };
}

export function fingerprintOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
