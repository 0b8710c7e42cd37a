// What the api-server does to an object on its way to the store, for tests of a kind's rules.
import {
  beforeCreate,
  cloneJSON,
  completeAsRead,
  initializeNewObject,
  type KubernetesObject,
  type RequestContext,
} from "@lenj/apimachinery";
import { kubernetesRelease, SeededRandom } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { findKind, ruleGates, withFeatures } from "../index.js";

export const context: RequestContext = {
  clock: new ManualClock(),
  random: new SeededRandom(1),
  user: { name: "tester", uid: "", groups: [], extra: {} },
  namespace: "default",
  name: "",
  dryRun: false,
};

type Gates = Readonly<Record<string, boolean>>;

function create(group: string, kind: string, object: object, gates: Gates = {}): { made: KubernetesObject; warnings: string[] } {
  const found = findKind(group, "v1", kind);
  const all: Gates = { ...ruleGates, ...gates };
  const [declaration] = withFeatures(found ? [found] : [], kubernetesRelease, (gate) => all[gate] === true);
  if (declaration === undefined) throw new Error(`no ${kind}`);
  const made = cloneJSON(object) as KubernetesObject;
  declaration.defaults(made);
  initializeNewObject(made, context);
  const early: string[] = [];
  const warnings = beforeCreate(declaration, made, { ...context, warn: (text) => early.push(text) });
  completeAsRead(declaration, made);
  return { made, warnings: [...early, ...warnings] };
}

/** The object as it would be stored. Throws what the client would be told. */
export const admit = <T extends KubernetesObject>(group: string, kind: string, object: object): T => create(group, kind, object).made as T;

export const warningsOf = (group: string, kind: string, object: object, gates?: Gates): string[] =>
  create(group, kind, object, gates).warnings;
