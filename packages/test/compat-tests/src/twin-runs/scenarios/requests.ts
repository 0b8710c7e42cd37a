// What a request says besides its object: the options of reads and watches, content types, and mistakes in URLs and bodies.
import { type Fields, get, type Operation, patch, post, put, type Request, remove, withQuery } from "../scenario.js";
import type { Dice, Family } from "./dice.js";
import { collectionOf, create, type Kind, kinds, nameOf, objectOf, pathOf } from "./objects.js";
import { allKinds, hold } from "./verbs.js";

const withHeaders = (request: Request, headers: Readonly<Record<string, string>>): Request => ({
  ...request,
  headers: { ...request.headers, ...headers },
});
const queryOf = (parameters: Fields): string =>
  Object.entries(parameters)
    .map(([name, value]) => `${name}=${String(value).replaceAll("=", "%3D").replaceAll(" ", "+")}`)
    .join("&");

function acceptOf(dice: Dice): string {
  const form = dice.pick("Table", "Table", "PartialObjectMetadata", "PartialObjectMetadataList", "Other");
  const transform = `application/json;as=${form};g=meta.k8s.io;v=${dice.pick("v1", "v1", "v1beta1", "v2")}`;
  return dice.pick(transform, transform, `${transform},application/json`, "*/*", "text/plain", "application/json;stream=watch");
}

/** Every object of the scenario has the label `twin`, by which a list of a cluster-scoped kind finds only those. */
const labelled = (more: Fields = {}): Fields => ({ metadata: { labels: { twin: "$ns", ...more } } });

export const reads: Family = {
  mode: "api",
  weight: 3,
  generate(dice) {
    const kind = dice.pick(dice.pick(...allKinds), dice.pick(...allKinds.filter(({ fields }) => fields !== undefined)));
    const version = (): string => dice.pick("0", `$rv(${pathOf(kind, "b")})`, `$rv(${pathOf(kind)})`, `$rv(${pathOf(kind)})`, "x", "-1");
    const name = `metadata.name${dice.pick("=", "==", "!=")}${nameOf(kind)}`;
    const selection = (): Fields => {
      const label = dice.pick("tier", "!tier", "tier in (1,2)", "tier>1", "tier!=1", "tier notin ()", "a b", "tier=-");
      const field = dice.pick(name, "metadata.namespace=$ns", "metadata.namespace=", "spec.x=1", "metadata.name", ...(kind.fields ?? []));
      return {
        ...(kind.isClusterScoped && { labelSelector: "twin=$ns" }),
        ...dice.some({ labelSelector: `twin=$ns,${label}`, fieldSelector: dice.pick(field, ...(kind.fields ?? [])) }, 0.35),
      };
    };
    const sometimesAs = (request: Request): Request => {
      if (!dice.chance(0.3)) return request;
      const query = queryOf(dice.some({ includeObject: dice.pick("None", "Object", "Metadata", "All") }));
      return withHeaders(withQuery(request, query), { accept: acceptOf(dice) });
    };
    const match = (): string => dice.pick("Exact", "NotOlderThan", "NotOlderThan", "Other");
    // Other scenarios add objects to the range of a cluster-scoped kind, which decides whether a page is the last.
    const paging = (): Fields => (kind.isClusterScoped ? {} : dice.some({ limit: dice.pick<unknown>(1, 2, 3, -1, "x") }, 0.5));
    const list = (): Operation[] => {
      const selected = { ...selection(), ...paging() };
      const read = (more: Fields): Request => sometimesAs(withQuery(get(collectionOf(kind)), queryOf({ ...selected, ...more })));
      const at = dice.chance(0.5) ? { resourceVersion: version(), ...dice.some({ resourceVersionMatch: match() }, 0.5) } : {};
      const next = { continue: dice.pick("$continue", "$continue", "$continue", "e30", "x"), ...dice.some({ resourceVersion: "0" }, 0.2) };
      return [read({ ...at, ...dice.some({ sendInitialEvents: true, resourceVersionMatch: match() }, 0.05) }), read(next)];
    };
    const watch = (): Request => {
      const initial = { sendInitialEvents: dice.chance(0.8), resourceVersionMatch: "NotOlderThan", allowWatchBookmarks: dice.chance(0.7) };
      const options = { ...dice.some({ resourceVersion: version() }, 0.6), ...dice.some(initial, dice.pick(0, 0, 0.6, 1, 1)) };
      const legacy = dice.pick(collectionOf(kind), pathOf(kind)).replace(`/${kind.apiVersion}/`, `/${kind.apiVersion}/watch/`);
      const path = dice.chance(0.8) ? `${collectionOf(kind)}?watch=${dice.pick("true", "1")}` : legacy;
      return sometimesAs(withQuery(get(path), queryOf({ timeoutSeconds: 1, ...selection(), ...options })));
    };
    const one = (): Request =>
      sometimesAs(withQuery(get(pathOf(kind, dice.pick("a", "a", "c"))), queryOf(dice.some({ resourceVersion: version() }, 0.5))));
    const setup = [
      create(kind, "a", labelled()),
      create(kind, "b", labelled({ tier: "1" })),
      patch(pathOf(kind), labelled({ tier: "2" })),
      create(kind, "c", labelled({ tier: "1" })),
      dice.pick(remove(`${pathOf(kind, "c")}?propagationPolicy=Background`), patch(pathOf(kind, "c"), labelled({ tier: null }))),
    ];
    // The first list waits until the watch cache has the setup.
    const first = get(`${collectionOf(kind)}?labelSelector=twin%3D$ns`);
    return { setup: [], operations: [...setup, first, ...dice.moves(5, list, list, watch, one)] };
  },
};

function wrongBody(dice: Dice, kind: Kind, name: string): unknown {
  const metadata = dice.pick<Fields>(
    { name: dice.pick(null, "$ns-other", "A", "a/b", "..") },
    { namespace: dice.pick("", "default") },
    { resourceVersion: dice.pick("0", "x", "") },
    { uid: "1" },
    { creationTimestamp: "2020-01-01T00:00:00Z", selfLink: "/a", generation: dice.pick(-1, 5) },
    { deletionTimestamp: "2020-01-01T00:00:00Z" },
    { deletionGracePeriodSeconds: 5 },
    { finalizers: dice.pick(["orphan", "foregroundDeletion"], ["bare"], ["a/b/c"]) },
    { ownerReferences: Array(2).fill({ apiVersion: "v1", kind: dice.pick("Pod", "Event"), name: "o", uid: "1", controller: true }) },
    { labels: dice.pick<unknown>({ a: 1 }, [], { "a b": "c d" }) },
    { managedFields: dice.pick<unknown>([], [{}], [{ manager: "m" }]) },
  );
  const change = dice.pick<Fields>(
    { metadata },
    { metadata },
    { metadata },
    { apiVersion: dice.pick(null, "v1", "v2", "apps/v1", "a/b/c") },
    { kind: dice.pick(null, "LimitRange", "Other") },
    { unknown: 1, metadata: { Name: "a" } },
  );
  return dice.chance(0.08) ? dice.pick<unknown>([], "text", null, {}, undefined) : objectOf(kind, name, change);
}

export const mistakes: Family = {
  mode: "api",
  weight: 3,
  generate(dice) {
    const kind = dice.pick(dice.pick(...allKinds), kinds.configMap, kinds.deployment, kinds.lease);
    const [path, collection] = [pathOf(kind), collectionOf(kind)];
    const write = (bodyOf: (name: string) => unknown): Request => {
      const name = dice.pick("a", "a", "b");
      const [target, body] = [pathOf(kind, name), bodyOf(name)];
      const apply = patch(`${target}?fieldManager=one`, body, "apply");
      return dice.pick(post(collection, bodyOf("b")), put(target, body), patch(target, body, dice.pick("merge", "strategic")), apply);
    };
    const valid = (): Request => write((name) => objectOf(kind, name));
    const options = dice.pick<Fields>(
      { dryRun: dice.pick("", "true") },
      { fieldManager: dice.pick("", "%01", "m".repeat(129)) },
      { fieldValidation: dice.pick("strict", "Ignore") },
      { force: dice.pick(true, false) },
      { timeout: dice.pick("30s", "x") },
    );
    const operation = (): unknown =>
      dice.pick<unknown>(
        { op: dice.pick("add", "replace", "remove", "test", "other"), path: dice.pick("/metadata/labels/a", "/kind", "a", ""), value: "b" },
        { op: dice.pick("move", "copy"), from: dice.pick("/metadata/name", "/absent"), path: "/metadata/generateName" },
        { op: "add", path: `/metadata/finalizers/${dice.pick("-", "-1", "5", "x")}`, value: "example.com/b" },
        { op: "replace", path: "/metadata/resourceVersion", value: dice.pick("1", "", null) },
        { path: "/a" },
      );
    const directive = (): Fields =>
      dice.pick<Fields>(
        { labels: { $patch: dice.pick("replace", "delete", "other"), a: "b" } },
        { "$deleteFromPrimitiveList/finalizers": dice.pick<unknown>(hold.metadata.finalizers, "a") },
        { "$setElementOrder/finalizers": ["example.com/b", ...hold.metadata.finalizers], finalizers: [dice.pick("example.com/b", "a/c")] },
        { ownerReferences: [dice.pick<Fields>({ name: "o" }, { $patch: "replace" }, { $patch: "delete", uid: "1" })] },
        { annotations: { $retainKeys: ["a"], [dice.pick("a", "b")]: "1" } },
      );
    const deleteOptions = (): unknown =>
      dice.pick<unknown>(
        {
          apiVersion: dice.pick(kind.apiVersion, "meta.k8s.io/v1", "other/v1"),
          kind: dice.pick("DeleteOptions", "Other"),
          dryRun: ["All"],
        },
        { gracePeriodSeconds: "1" },
        { propagationPolicy: dice.pick("", "orphan") },
        { preconditions: { uid: "" } },
        { dryRun: ["All"], ignoreStoreReadErrorWithClusterBreakingPotential: true },
        [],
      );
    const moves = dice.moves(
      8,
      ...Array(4).fill(() =>
        withQuery(
          write((name) => wrongBody(dice, kind, name)),
          dice.pick("", "", "", "fieldValidation=Strict"),
        ),
      ),
      () => withQuery(valid(), queryOf(options)),
      () => withHeaders(valid(), { "content-type": dice.pick("application/yaml", "text/plain", "application/json; charset=utf-8") }),
      () => withHeaders(dice.pick(valid(), remove(`${path}?dryRun=All`)), { accept: acceptOf(dice) }),
      () => patch(path, dice.pick<unknown>([operation()], [operation()], operation()), "json"),
      () => patch(path, { metadata: directive() }, "strategic"),
      () => ({ ...remove(path), body: deleteOptions() }),
      () => dice.pick(post(path, {}), put(collection, {}), patch(collection, {}), remove(`${path}/status`), get(`${path}/other`)),
      () => get(dice.pick(`${path}/`, `${path}/status/other`, `${collection}/a%25b`, `${path}?export=true`, `${path}?watch=true`)),
    );
    return { setup: [], operations: [create(kind, "a", dice.chance(0.5) ? hold : {}), ...moves] };
  },
};
