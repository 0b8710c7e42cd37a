// OpenAPI documents, built on first request without blocking other requests, and kept.

import { OpenAPIDocuments } from "@lenj/apimachinery/openapi";
import type { DescriptionTable, SchemaRegistry } from "@lenj/apimachinery/schema";
import { type Clock, KeyedLock, nextTurn } from "@lenj/base";
import { concatBytes, encodeUTF8 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { compress } from "#gzip";
import type { OpenAPISource, SwaggerEncoding } from "../rest/openapi-routes.js";
import type { ServedResources } from "./served-resources.js";

export interface OpenAPISettings {
  readonly clock: Clock;
  readonly registry: SchemaRegistry;
  readonly resources: () => ServedResources;
  readonly loadDescriptions: () => Promise<DescriptionTable>;
  /** Changes when the served types change. */
  readonly fingerprint: string;
}

interface Swagger {
  readonly gzipped: Uint8Array;
  readonly hash: string;
}

/** Nothing is loaded or built before the first request for it. The documents follow the resources. */
export function createOpenAPISource(settings: OpenAPISettings): OpenAPISource {
  let source: OpenAPIDocuments | undefined;
  let shown: ServedResources | undefined;
  const documents = oneAtATime(async (): Promise<OpenAPIDocuments> => {
    source ??= new OpenAPIDocuments({ ...settings, descriptions: await settings.loadDescriptions(), resources: [] });
    const resources = settings.resources();
    if (resources === shown) return source;
    const declarations = resources.all.map(({ declaration }) => declaration);
    await inTurns(settings.clock, source.prepare(declarations));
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
      if (last?.hash !== hash)
        last = { gzipped: await compress(concatBytes(await inTurns(settings.clock, current.buildSwagger(encoding)))), hash };
      return last;
    });
  };
  const swaggers = { json: swaggerOf("json"), protobuf: swaggerOf("protobuf") };
  const groupBuilds = new KeyedLock();
  return {
    index: async () => encodeUTF8(JSON.stringify((await documents()).index())),
    document: (key) => groupBuilds.run(key, async () => inTurns(settings.clock, (await documents()).buildDocument(key))),
    swagger: (encoding) => swaggers[encoding](),
  };
}

/** Longer than an answer's turn: a computation of several seconds has to advance on a busy server too. */
const workTurnMsMax = 10;

/** Runs a long computation, and leaves the event loop to others between its steps. */
async function inTurns<T>(clock: Clock, steps: Iterator<void, T>): Promise<T> {
  for (let turnStartMs = clock.monotonicMs(); ; ) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (clock.monotonicMs() - turnStartMs < workTurnMsMax) continue;
    await nextTurn(clock);
    turnStartMs = clock.monotonicMs();
  }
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
