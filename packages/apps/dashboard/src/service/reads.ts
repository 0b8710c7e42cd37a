// Implements the queries and streams, in Node.js and in a worker. Nothing here changes the cluster.
import { formatYAML } from "@lenj/apimachinery/yaml";
import { delay, whenAborted } from "@lenj/base";
import { dropManagedFields, resources } from "@lenj/client";
import { getRaw } from "@lenj/client/raw/read";
import { resourcePath } from "@lenj/client/rest/resource-path";
import { type Handler, handle } from "../protocol/dispatcher.js";
import * as reads from "../protocol/reads.js";
import type { ReadAccess } from "./access.js";
import { checkYAML } from "./check-yaml.js";
import { DashboardFeed } from "./feed.js";
import { createInsightReads } from "./insight/handlers.js";
import { Kinds } from "./kinds.js";
import { readObject } from "./manifests.js";
import { poll, readTable, streamObjects } from "./object-streams.js";
import { explainObject } from "./why.js";

const logCharactersPerMs = 500;
const tablePollMs = 1_000;
const discoveryPollMs = 3_000;

export interface ReadService {
  readonly handlers: readonly Handler<"read">[];
  /** Close the dispatchers first. */
  close(): Promise<void>;
}

export function startReadService(access: ReadAccess): ReadService {
  const { transport, lab, realClock } = access;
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
    handle(reads.followLog, async ({ namespace, pod, container, previous, timestamps }, { signal, emit }) => {
      const query = { container, previous, timestamps, follow: !previous, tailLines: reads.logLinesMax };
      const path = resourcePath(resources.pods, { namespace, name: pod, subresource: "log", query });
      const { body } = await getRaw(transport, { path, signal });
      emit("");
      for await (const text of body) {
        emit(text);
        // A container that floods its log is read more slowly, so that the page stays responsive.
        await delay(realClock, text.length / logCharactersPerMs, signal);
      }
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
