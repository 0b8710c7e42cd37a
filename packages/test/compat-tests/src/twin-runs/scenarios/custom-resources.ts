// Custom resources with several versions. Most scenarios share two CRDs, because each new CRD costs a server much time.
import { type Fields, get, type Operation, patch, post, type Request, remove } from "../scenario.js";
import type { Family } from "./dice.js";
import { collectionOf, create, type Kind, pathOf } from "./objects.js";
import { scaleMoves } from "./subresources.js";
import { hold, verbMoves } from "./verbs.js";

export const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
export const sharedGroup = "twin.example.com";

/** With `hasOwnField`, the version has a field with a default that no other version knows. */
function versionOf(name: string, rest: Fields = {}, hasOwnField = false): Fields {
  const text = { type: "string" };
  const ports = {
    type: "array",
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": ["name"],
    items: { type: "object", required: ["name"], properties: { name: text, port: { type: "integer", default: 80 } } },
  };
  const properties = {
    replicas: { type: "integer", maximum: 4 },
    color: { ...text, "x-kubernetes-validations": [{ rule: "self == oldSelf", message: "is immutable" }] },
    ports,
    free: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
    ...(hasOwnField && { [`only${name}`]: { ...text, default: name } }),
  };
  const status = { type: "object", properties: { replicas: { type: "integer" }, selector: text } };
  const scale = { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas", labelSelectorPath: ".status.selector" };
  return {
    name,
    served: true,
    storage: name === "v1",
    schema: { openAPIV3Schema: { type: "object", properties: { spec: { type: "object", properties }, status } } },
    subresources: { status: {}, scale },
    additionalPrinterColumns: [{ name: "Color", type: "string", jsonPath: ".spec.color" }],
    ...rest,
  };
}

function definitionOf(group: string, kind: string, conversion: Fields): Fields {
  const plural = `${kind.toLowerCase()}s`;
  const settings = { v1: {}, v2: {}, v3: { deprecated: true, subresources: {} } };
  const versions = Object.entries(settings).map(([name, rest]) => versionOf(name, rest, kind === "Gadget"));
  const spec = { group, scope: "Namespaced", names: { kind, plural }, versions, conversion };
  return { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition", metadata: { name: `${plural}.${group}` }, spec };
}

/** Widgets are converted by their apiVersion alone, and Gadgets, whose schemas differ, by a webhook. */
export function sharedDefinitions(clientConfig: Fields): Request[] {
  const byWebhook = { strategy: "Webhook", webhook: { clientConfig, conversionReviewVersions: ["v1"] } };
  return [definitionOf(sharedGroup, "Widget", { strategy: "None" }), definitionOf(sharedGroup, "Gadget", byWebhook)].map((body) =>
    post(definitions, body),
  );
}

export function customKind(kind: string, version: string, group = sharedGroup): Kind {
  const changes = [
    ...[{ replicas: 3 }, { replicas: 9 }, { replicas: null }, { color: "blue" }, { onlyv1: "set" }, { onlyv2: "set" }],
    ...[{ ports: [{ name: "a" }] }, { ports: [{ name: "b", port: 1 }] }, { free: { a: { b: [1] } } }],
  ].map((spec) => ({ spec }));
  const base = { spec: { replicas: 1, color: "red" } };
  return {
    apiVersion: `${group}/${version}`,
    kind,
    plural: `${kind.toLowerCase()}s`,
    base,
    changes,
    status: { replicas: 1, selector: "a=b" },
  };
}

export const customResources: Family = {
  mode: "api",
  weight: 4,
  generate(dice) {
    const name = dice.pick("Widget", "Gadget");
    const kind = (): Kind => customKind(name, dice.pick("v1", "v1", "v2", "v2", "v3"));
    const first = create(kind(), "a", dice.pick<Fields>({}, hold, { spec: { replicas: null } }));
    const move = (movesOf: typeof verbMoves) => (): Operation[] => {
      const target = kind();
      // A write is first tried on the cached object, which waits for the conversion webhook. A list waits until the cache has it.
      const wait = name === "Gadget" ? [get(`${collectionOf(target)}?labelSelector=none`)] : [];
      return [...wait, ...dice.moves(1, ...movesOf(dice, target))];
    };
    const verb = move(verbMoves);
    return { setup: [], operations: [first, ...dice.moves(8, verb, verb, verb, move(scaleMoves))] };
  },
};

/** A migration from v1 to v2. A server acts on a changed CRD a moment after it responds, so each change is followed by a wait. */
export const migrations: Family = {
  mode: "api",
  weight: 0.3,
  generate(dice) {
    const [group, wait] = ["$ns.example.org", { waitMs: 3_000 }];
    const path = `${definitions}/widgets.${group}`;
    const kind = (version: string = dice.pick("v1", "v2")): Kind => customKind("Widget", version, group);
    const apply = (version: string, manager: string, color: string): Request =>
      patch(
        `${pathOf(kind(version))}?fieldManager=${manager}`,
        { apiVersion: `${group}/${version}`, kind: "Widget", spec: { free: { color } } },
        "apply",
      );
    const stages = [
      [patch(path, { spec: { versions: [versionOf("v1", { storage: false }), versionOf("v2", { storage: true })] } })],
      [patch(path, { spec: { versions: [versionOf("v1", { storage: false, served: false }), versionOf("v2", { storage: true })] } })],
      [
        patch(`${path}/status`, { status: { storedVersions: ["v2"] } }),
        patch(path, { spec: { versions: [versionOf("v2", { storage: true })] } }),
      ],
      [remove(path)],
    ].filter(() => dice.chance(0.7));
    const use = (): ReturnType<typeof dice.moves> => [
      get(pathOf(kind())),
      ...dice.moves(
        2,
        () => apply("v2", "two", "blue"),
        () => dice.moves(1, ...verbMoves(dice, kind())),
      ),
    ];
    const operations = [wait, apply("v1", "one", "red"), ...stages.flatMap((stage) => [...stage, wait, ...use()])];
    return { setup: [post(definitions, definitionOf(group, "Widget", { strategy: "None" }))], operations };
  },
};
