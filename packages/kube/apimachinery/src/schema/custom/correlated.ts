// What an updated value was before, followed down the tree: values that did not change need not satisfy a schema that did.
// Source: k8s.io/apiserver pkg/cel/common/{equality,maplist}.go.

import { equalJSON } from "@lenj/cel";
import { isJSONObject } from "../../meta/json.js";
import { additionalOf, itemsOf, type JSONSchemaProps, propertyOf } from "./props.js";

/** Elements of a list can be told apart only where the schema names their keys. */
export class Correlated {
  readonly #children = new Map<string | number, Correlated | undefined>();
  #isUnchanged: boolean | undefined;

  constructor(
    readonly value: unknown,
    readonly old: unknown,
    readonly props: JSONSchemaProps,
  ) {}

  /** The field of the same name; undefined where either side lacks it or no schema describes it. */
  field(name: string): Correlated | undefined {
    return this.#child(name, () => {
      if (!isJSONObject(this.value) || !isJSONObject(this.old)) return undefined;
      if (!Object.hasOwn(this.value, name) || !Object.hasOwn(this.old, name)) return undefined;
      const props = propertyOf(this.props, name) ?? additionalOf(this.props);
      return props && new Correlated(this.value[name], this.old[name], props);
    });
  }

  /** The element at `position` of the new list, with the old one of the same keys. */
  element(position: number): Correlated | undefined {
    return this.#child(position, () => {
      const props = itemsOf(this.props);
      if (!Array.isArray(this.value) || !Array.isArray(this.old) || props === undefined) return undefined;
      const value: unknown = this.value[position];
      const old = findByKeys(this.props, this.old, value);
      return old === undefined ? undefined : new Correlated(value, old, props);
    });
  }

  /** The order of a list map does not count. An object with a field that no schema describes always counts as changed. */
  get isUnchanged(): boolean {
    this.#isUnchanged ??= this.#compare();
    return this.#isUnchanged;
  }

  #compare(): boolean {
    const { value, old } = this;
    if (isJSONObject(value) && isJSONObject(old)) {
      const names = Object.keys(value);
      return names.length === Object.keys(old).length && names.every((name) => this.field(name)?.isUnchanged === true);
    }
    if (Array.isArray(value) && Array.isArray(old) && this.props["x-kubernetes-list-type"] === "map")
      return value.length === old.length && value.every((_, position) => this.element(position)?.isUnchanged === true);
    return equalJSON(value, old);
  }

  #child(key: string | number, make: () => Correlated | undefined): Correlated | undefined {
    if (!this.#children.has(key)) this.#children.set(key, make());
    return this.#children.get(key);
  }
}

/** The element of `list` that has the same list-map keys as `wanted`. */
export function findByKeys(props: JSONSchemaProps, list: readonly unknown[], wanted: unknown): unknown {
  const keys = props["x-kubernetes-list-map-keys"] ?? [];
  if (props["x-kubernetes-list-type"] !== "map" || keys.length === 0) return undefined;
  const key = compositeKey(keys, wanted);
  return key === undefined ? undefined : list.find((item) => compositeKey(keys, item) === key);
}

function compositeKey(keys: readonly string[], item: unknown): string | undefined {
  if (!isJSONObject(item)) return undefined;
  const values = keys.map((key) => item[key]);
  if (values.some((value) => value === undefined || value === null || typeof value === "object")) return undefined;
  return values.map((value) => `${typeof value}:${String(value)}`).join("\0");
}
