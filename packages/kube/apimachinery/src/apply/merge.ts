// Lays a configuration over the live object: what it names is taken from it, all else stays.
//
// M1. Nothing is taken away; null counts as a value for leaves and says nothing about maps and lists that have content.
// M2. Elements that both have come in the order of the configuration, those only one has keep their place beside them.
// M3. The result shares parts with both and must be copied before it is changed.
// Source: sigs.k8s.io/structured-merge-diff typed/merge.go.
import type { JSONObject, JSONValue } from "../meta/json.js";
import { setKey } from "../schema/values.js";
import { showElement } from "./path-element.js";
import type { ListShape, MapShape, Shape } from "./shape.js";
import { asList, asMap, elementOf, isEmptyMap, own, settled, shapeWithin, type Typed, TypeMismatch } from "./values.js";

/** Throws TypeMismatch for list elements that cannot be told apart. */
export function merge(live: Typed, config: Typed): Typed {
  return { shape: live.shape, value: mergeValue(live.shape, live.value, config.value) as JSONObject };
}

function mergeValue(shape: Shape, live: JSONValue, config: JSONValue): JSONValue {
  const known = settled(shape, config);
  if (known.kind === "list" && known.relation !== "atomic") {
    const present = asList(live) ?? [];
    const wanted = asList(config) ?? [];
    return present.length === 0 && wanted.length === 0 ? config : mergeLists(known, present, wanted);
  }
  if (known.kind === "map" && !known.atomic) {
    const present = asMap(live);
    const wanted = asMap(config);
    return isEmptyMap(present) && isEmptyMap(wanted) ? config : mergeMaps(known, present ?? {}, wanted ?? {});
  }
  return config;
}

function mergeMaps(shape: MapShape, live: JSONObject, config: JSONObject): JSONObject {
  const out: JSONObject = { ...live };
  for (const name of Object.keys(config)) {
    const present = own(live, name);
    const wanted = config[name] as JSONValue;
    setKey(out, name, present === undefined ? wanted : mergeValue(shapeWithin(shape, name), present, wanted));
  }
  return out;
}

function mergeLists(shape: ListShape, live: readonly JSONValue[], config: readonly JSONValue[]): JSONValue[] {
  if (live.length === config.length && live.every((item, i) => hasSameName(shape, item, config[i] as JSONValue)))
    return live.map((item, i) => mergeValue(shape.items, item, config[i] as JSONValue));
  const names = live.map((item) => elementOf(shape, item));
  const present = new Map<string, JSONValue>();
  // An element that is there twice is replaced, not merged.
  for (const [i, name] of names.entries()) present.set(name, present.has(name) ? null : (live[i] as JSONValue));
  const wanted = new Map<string, JSONValue>();
  for (const item of config) {
    const name = elementOf(shape, item);
    if (wanted.has(name)) throw new TypeMismatch(`duplicate entries for key ${showElement(name)}`);
    wanted.set(name, item);
  }
  const order = new ConfigOrder([...wanted.keys()], present);
  const out: JSONValue[] = [];
  const take = (name: string | undefined): void => {
    if (name === undefined) return;
    const item = wanted.get(name) as JSONValue;
    const before = present.get(name);
    out.push(before === undefined ? item : mergeValue(shape.items, before, item));
  };
  for (const [i, name] of names.entries()) {
    if (!wanted.has(name)) out.push(live[i] as JSONValue);
    else if (order.nextShared === name)
      for (let next = order.take(); ; next = order.take()) {
        take(next);
        if (next === name) break;
      }
    // A repetition of what is placed already makes way for what comes next.
    else if (order.nextShared === undefined) take(order.take());
  }
  for (let next = order.take(); next !== undefined; next = order.take()) take(next);
  return out;
}

/** A configuration names nothing twice: where all names are the same, neither does the other list. */
function hasSameName({ relation, keys }: ListShape, a: JSONValue, b: JSONValue): boolean {
  if (relation === "set") return a === b;
  const [left, right] = [asMap(a), asMap(b)];
  if (left === undefined || right === undefined) return false;
  return keys.every(({ name }) => own(left, name) === own(right, name) && typeof left[name] !== "object");
}

/** The elements of a configuration one after the other, and which of those to come the live list has, too. */
class ConfigOrder {
  readonly #names: readonly string[];
  readonly #shared: readonly string[];
  #taken = 0;
  #sharedTaken = 0;

  constructor(names: readonly string[], present: ReadonlyMap<string, unknown>) {
    this.#names = names;
    this.#shared = names.filter((name) => present.has(name));
  }

  get nextShared(): string | undefined {
    return this.#shared[this.#sharedTaken];
  }

  take(): string | undefined {
    const name = this.#names[this.#taken];
    if (name === undefined) return undefined;
    if (name === this.nextShared) this.#sharedTaken++;
    this.#taken++;
    return name;
  }
}
