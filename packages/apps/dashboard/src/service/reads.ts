// Implements the queries and streams, in Node.js and in a worker. Nothing here changes the cluster.
import { formatYAML } from "@lenj/apimachinery/yaml";
import { whenAborted } from "@lenj/base";
import { dropManagedFields, isNotFound } from "@lenj/client";
import { resourcePath } from "@lenj/client/rest/resource-path";
import { type Handler, handle } from "../protocol/dispatcher.js";
import * as reads from "../protocol/reads.js";
import type { ReadAccess } from "./access.js";
import { checkYAML } from "./check-yaml.js";
import { DashboardFeed } from "./feed.js";
import { followLog } from "./follow-log.js";
import { createInsightReads } from "./insight/handlers.js";
import { Kinds } from "./kinds.js";
import { readObject } from "./manifests.js";
import { poll, readTable, streamObjects } from "./object-streams.js";
import { explainObject } from "./why.js";

const tablePollMs = 1_000;
const discoveryPollMs = 3_000;

export interface ReadService {
  readonly handlers: readonly Handler<"read">[];
  /** Close the dispatchers first. */
  close(): Promise<void>;
}

export function startReadService(access: ReadAccess): ReadService {
  const { client, transport, lab, realClock } = access;
  const kinds = new Kinds(transport);
  const feed = new DashboardFeed(access);
  feed.start();
  const handlers = [
    ...createInsightReads(access),
    handle(reads.watchLab, (_, { signal, emit }) => whenAborted(signal).then(feed.subscribe(emit))),
    handle(reads.watchCapabilities, (_, context) => poll(realClock, discoveryPollMs, context, () => lab.capabilities())),
    handle(reads.watchKinds, (_, context) => poll(realClock, discoveryPollMs, context, () => kinds.refresh(context.signal))),
    handle(reads.watchObjects, async (selection, context) =>
      streamObjects(access, await kinds.resolve(selection, context.signal), selection, context),
    ),
    handle(reads.watchTable, async (selection, context) => {
      const resource = await kinds.resolve(selection, context.signal);
      await poll(realClock, tablePollMs, context, () => readTable(transport, resource, selection.namespace, context.signal));
    }),
    handle(reads.followLog, (request, context) => followLog(access, request, context)),
    handle(reads.readDeletion, async ({ target, uid }, { signal }) => {
      const found = await client.get(...(await kinds.locate(target, signal)), { signal }).catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
      });
      return found && found.metadata?.uid === uid ? { finalizers: found.metadata.finalizers ?? [] } : null;
    }),
    handle(reads.readYAML, async (ref, { signal }) => {
      const [resource, key] = await kinds.locate(ref, signal);
      return formatYAML(dropManagedFields(await readObject(transport, resourcePath(resource, key), signal)));
    }),
    handle(reads.checkYAML, ({ text }, { signal }) => checkYAML(transport, text, signal)),
    handle(reads.explainObject, (ref, { signal }) => explainObject(access, kinds, ref, signal)),
  ];
  return { handlers, close: () => feed.close() };
}
