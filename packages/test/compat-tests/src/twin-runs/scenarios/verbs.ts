// Every verb and every form of deletion, for any kind.
import { merge } from "../merge.js";
import { edit, type Fields, get, type Operation, patch, put, type Request, remove, withQuery } from "../scenario.js";
import type { Dice, Family, Move } from "./dice.js";
import { moreKinds } from "./more-objects.js";
import { collectionOf, create, type Kind, kinds, nameOf, objectOf, pathOf } from "./objects.js";

export const allKinds: readonly Kind[] = [...Object.values(kinds), ...moreKinds];
export const hold = { metadata: { finalizers: ["example.com/hold"] } };
export const release = { metadata: { finalizers: null } };
const otherUID = "00000000-0000-4000-8000-000000000000";

export const sometimesDry = (dice: Dice, request: Request): Request => withQuery(request, dice.chance(0.15) ? "dryRun=All" : "");

/** The label `webhook` tells the recording webhook how to respond. */
export function metadataChange(dice: Dice): Fields {
  const webhook = dice.pick("mutate", "warn", "deny-UPDATE", "deny-DELETE", null);
  return dice.pick<Fields>(
    hold,
    release,
    { metadata: { labels: { webhook } } },
    { metadata: { annotations: { note: dice.pick("1", "2") } } },
  );
}

export function deleteOptions(dice: Dice, path: string): Fields {
  const preconditions = dice.pick(
    { uid: `$uid(${path})` },
    { uid: otherUID },
    { resourceVersion: `$rv(${path})` },
    { resourceVersion: "1" },
  );
  return {
    ...dice.some(
      { propagationPolicy: dice.pick("Orphan", "Foreground", "Background"), gracePeriodSeconds: dice.pick(0, 25, 600, -1) },
      0.4,
    ),
    ...dice.some({ preconditions }, 0.25),
    ...dice.some({ dryRun: ["All"], orphanDependents: dice.chance(0.5) }, 0.1),
  };
}

export function deletion(dice: Dice, path: string): Request {
  if (dice.chance(0.7))
    return remove(path, { ...dice.pick({}, { apiVersion: "v1", kind: "DeleteOptions" }), ...deleteOptions(dice, path) });
  return withQuery(remove(path), dice.pick("", "gracePeriodSeconds=0", "propagationPolicy=Foreground", "dryRun=All"));
}

/** One change through any of the verbs that write. `identity` has what an apply needs besides the change. */
export function write(dice: Dice, path: string, identity: Fields, change: Fields): Request {
  const guard = { metadata: dice.pick({ resourceVersion: "1" }, { resourceVersion: null }, { uid: otherUID }, { generation: 7 }) };
  const body = dice.chance(0.12) ? { ...change, metadata: { ...(change["metadata"] as Fields | undefined), ...guard.metadata } } : change;
  const apply = patch(`${path}?fieldManager=${dice.pick("one", "two")}${dice.pick("", "&force=true")}`, merge(identity, body), "apply");
  return sometimesDry(dice, dice.pick(edit(path, body), patch(path, body), patch(path, body, "strategic"), apply));
}

export function verbMoves(dice: Dice, kind: Kind): Move[] {
  const name = (): string => dice.pick("a", "a", "a", "b");
  const change = (): Fields => (dice.chance(0.6) ? dice.pick(...kind.changes) : metadataChange(dice));
  const own = kind.isClusterScoped
    ? "fieldSelector=metadata.name%3D$ns-a"
    : dice.pick("", "labelSelector=!webhook", "fieldSelector=metadata.name!%3Db");
  const list = withQuery(get(collectionOf(kind)), own);
  const as = (form: string): Fields => ({ headers: { accept: `application/json;as=${form};g=meta.k8s.io;v=v1` } });
  const update = (target = name()): Request => write(dice, pathOf(kind, target), objectOf(kind, target), change());
  const identity = { apiVersion: kind.apiVersion, kind: kind.kind, metadata: { name: nameOf(kind) } };
  const jsonPatch = (): Fields =>
    dice.pick<Fields>(
      { op: "add", path: "/metadata/labels", value: { patched: "yes" } },
      { op: "remove", path: "/metadata/finalizers/0" },
      { op: "test", path: "/metadata/name", value: "b" },
      { op: "replace", path: "/metadata/managedFields", value: [{}] },
    );
  const read = (): Operation | Operation[] =>
    dice.pick<Operation | Operation[]>(
      get(pathOf(kind, name())),
      list,
      { ...get(pathOf(kind)), ...as(dice.pick("Table", "PartialObjectMetadata")) },
      { ...list, ...as(dice.pick("Table", "PartialObjectMetadataList")) },
      kind.isClusterScoped ? list : [withQuery(list, "limit=1"), withQuery(list, "limit=1&continue=$continue")],
    );
  const status = (): Request => {
    const body = { status: kind.status, ...(dice.chance(0.4) && change()) };
    return write(dice, dice.chance(0.8) ? `${pathOf(kind)}/status` : pathOf(kind), identity, body);
  };
  return [
    () => sometimesDry(dice, create(kind, name(), change(), dice.some({ status: kind.status ?? null, unknown: 1 }, 0.15))),
    update,
    update,
    () => sometimesDry(dice, put(pathOf(kind, name()), objectOf(kind, name(), change()))),
    () => sometimesDry(dice, patch(pathOf(kind), [jsonPatch()], "json")),
    read,
    () => deletion(dice, pathOf(kind, name())),
    () => deletion(dice, pathOf(kind)),
    () => remove(list.path, dice.chance(0.5) ? deleteOptions(dice, pathOf(kind)) : undefined),
    ...(kind.status === undefined ? [] : [status, status]),
  ];
}

export const verbs: Family = {
  mode: "api",
  weight: 8,
  generate(dice) {
    const kind = dice.pick(...allKinds);
    const generated = { metadata: { name: null, generateName: `${nameOf(kind, "c")}-` } };
    const last = dice.chance(0.2) ? [sometimesDry(dice, create(kind, "c", generated))] : [];
    return {
      setup: [],
      operations: [create(kind, "a", dice.chance(0.4) ? hold : {}), ...dice.moves(9, ...verbMoves(dice, kind)), get(pathOf(kind)), ...last],
    };
  },
};
