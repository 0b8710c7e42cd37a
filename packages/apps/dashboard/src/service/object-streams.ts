// Streams of objects, and of values that can only be polled.
import { escapeFieldValue } from "@lenj/apimachinery";
import { type Clock, delay, type Timer } from "@lenj/base";
import { apiVersionOf, dropManagedFields, type KubeObject, type ServedResource } from "@lenj/client";
import { getRaw } from "@lenj/client/raw/read";
import { type RawTransport, readBody } from "@lenj/client/raw/transport";
import { resourcePath } from "@lenj/client/rest/resource-path";
import type { CallContext } from "../protocol/dispatcher.js";
import type { ObjectChanges, ObjectSelection, ResourceTable } from "../protocol/reads.js";
import type { ReadAccess } from "./access.js";
import { scopeIn } from "./kinds.js";
import { listAndWatch } from "./watch.js";

/** Changes are collected for this long before they are sent. */
export const batchMs = 200;
const pollIntervalMsMax = 10_000;

const withType = (resource: ServedResource, object: KubeObject): KubeObject => ({
  apiVersion: apiVersionOf(resource),
  kind: resource.kind,
  ...object,
});

export async function streamObjects(
  access: ReadAccess,
  resource: ServedResource,
  { namespace, fields = {} }: ObjectSelection,
  { signal, emit }: CallContext<ObjectChanges>,
): Promise<void> {
  const fieldSelector = Object.entries(fields)
    .map(([field, value]) => `${field}=${escapeFieldValue(value)}`)
    .join();
  const options = { ...scopeIn(resource, namespace), ...(fieldSelector && { fieldSelector }), signal };
  const known = new Set<string>();
  const pending = new Map<string, KubeObject | undefined>();
  let timer: Timer | undefined;
  const flush = (): void => {
    timer?.cancel();
    timer = undefined;
    emit({
      changed: [...pending.values()].flatMap((object) => (object === undefined ? [] : withType(resource, dropManagedFields(object)))),
      gone: [...pending].flatMap(([uid, object]) => (object === undefined ? uid : [])),
    });
    pending.clear();
  };
  const uidOf = ({ metadata }: KubeObject): string => metadata?.uid ?? "";
  const onChange = (uid: string, object?: KubeObject): void => {
    pending.set(uid, object);
    known[object === undefined ? "delete" : "add"](uid);
    timer ??= access.realClock.after(batchMs, flush);
  };
  try {
    await listAndWatch(access, resource, options, {
      onList: (objects) => {
        for (const uid of known) onChange(uid);
        for (const object of objects) onChange(uidOf(object), object);
        flush();
      },
      onPut: (object) => onChange(uidOf(object), object),
      onDelete: (object) => onChange(uidOf(object)),
    });
  } finally {
    timer?.cancel();
  }
}

/** Emits each new value. A slow read is repeated less often. */
export async function poll<T>(clock: Clock, intervalMs: number, { signal, emit }: CallContext<T>, read: () => Promise<T>): Promise<void> {
  for (let previous = ""; ;) {
    const startedMs = clock.monotonicMs();
    const value = await read();
    const text = JSON.stringify(value);
    if (text !== previous) emit(value);
    previous = text;
    await delay(clock, Math.min(pollIntervalMsMax, intervalMs + 5 * (clock.monotonicMs() - startedMs)), signal);
  }
}

interface Table {
  readonly columnDefinitions: readonly { readonly name: string; readonly priority?: number }[];
  readonly rows?: readonly { readonly cells: readonly (string | number | boolean | null)[]; readonly object: KubeObject }[] | null;
}

export async function readTable(
  transport: RawTransport,
  resource: ServedResource,
  namespace: string | undefined,
  signal: AbortSignal,
): Promise<ResourceTable> {
  const headers = { accept: "application/json;as=Table;v=v1;g=meta.k8s.io" };
  const response = await getRaw(transport, { path: resourcePath(resource, scopeIn(resource, namespace)), headers, signal });
  const { columnDefinitions, rows } = JSON.parse(await readBody(response)) as Table;
  const isShown = columnDefinitions.map(({ name, priority }) => !priority && !/^(name|age|created at)$/i.test(name));
  return {
    columns: columnDefinitions.filter((_, index) => isShown[index]).map(({ name }) => name),
    rows: (rows ?? []).map(({ cells, object }) => {
      const { annotations: _annotations, managedFields: _managedFields, ...metadata } = object.metadata ?? {};
      return {
        object: withType(resource, { metadata }),
        cells: cells.filter((_, index) => isShown[index]).map((cell) => String(cell ?? "")),
      };
    }),
  };
}
