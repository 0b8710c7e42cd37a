// The shape of a custom resource, from the schema that its definition gives.
// Source: k8s.io/kube-openapi pkg/schemaconv/openapi.go.
import { additionalOf, itemsOf, type JSONSchemaProps, metaFields, propertyOf } from "../schema/custom/props.js";
import { freeShape, type ListShape, type MapShape, type Shape, scalars } from "./shape.js";

/** `props` undefined: anything goes. `metadata` is the shape of metadata wherever an object of the API begins. */
export function customShape(props: JSONSchemaProps | undefined, metadata: Shape): Shape {
  return new CustomMapShape({ ...props, type: "object", "x-kubernetes-embedded-resource": true }, props === undefined, metadata);
}

class CustomMapShape implements MapShape {
  readonly kind = "map";
  readonly atomic: boolean;
  readonly others: Shape | undefined;
  readonly #props: JSONSchemaProps;
  readonly #isOpen: boolean;
  readonly #metadata: Shape;
  readonly #fields = new Map<string, Shape>();

  constructor(props: JSONSchemaProps, isOpen: boolean, metadata: Shape) {
    this.#props = props;
    // Who keeps unknown fields keeps them everywhere below.
    this.#isOpen = isOpen || props["x-kubernetes-preserve-unknown-fields"] === true;
    this.#metadata = metadata;
    this.atomic = props["x-kubernetes-map-type"] === "atomic";
    const values = additionalOf(props);
    const isFree = props.additionalProperties === true || this.#isOpen || Object.keys(props.properties ?? {}).length === 0;
    this.others = values !== undefined ? valueShape(values, this.#isOpen, metadata) : isFree ? freeShape : undefined;
  }

  declared(name: string): Shape | undefined {
    let shape = this.#fields.get(name);
    if (shape !== undefined) return shape;
    const property = propertyOf(this.#props, name);
    if (this.#props["x-kubernetes-embedded-resource"] === true && metaFields.has(name))
      shape = name === "metadata" ? this.#metadata : scalars.string;
    else if (property !== undefined) shape = valueShape(property, this.#isOpen, this.#metadata);
    if (shape !== undefined) this.#fields.set(name, shape);
    return shape;
  }
}

function valueShape(props: JSONSchemaProps, isOpen: boolean, metadata: Shape): Shape {
  if (props["x-kubernetes-int-or-string"] === true) return freeShape;
  switch (props.type) {
    case "object":
      return new CustomMapShape(props, isOpen, metadata);
    case "array":
      return listShape(props, isOpen, metadata);
    case "string":
      return props.format === undefined || props.format === "" || props.format === "byte" ? scalars.string : scalars.any;
    case "integer":
    case "number":
      return scalars.number;
    case "boolean":
      return scalars.boolean;
    default:
      return freeShape;
  }
}

function listShape(props: JSONSchemaProps, isOpen: boolean, metadata: Shape): ListShape {
  const items = itemsOf(props);
  const type = props["x-kubernetes-list-type"];
  return {
    kind: "list",
    relation: type === "map" || type === "set" ? type : "atomic",
    keys: [...(props["x-kubernetes-list-map-keys"] ?? [])].sort().map((name) => ({ name, default: propertyOf(items, name)?.default })),
    items: items === undefined ? freeShape : valueShape(items, isOpen, metadata),
  };
}
