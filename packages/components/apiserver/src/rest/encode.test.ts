import { builtinResources } from "@lenj/api";
import type { KubernetesObject, ResourceDeclaration } from "@lenj/apimachinery";
import { createSchemaRegistry } from "@lenj/apimachinery/schema";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { CachedObject } from "../core/cached-object.js";
import { SchemaCodec } from "../resources/schema-codec.js";
import { encodeListJSON, encodeListProtobuf, stateProtobuf } from "./encode.js";

const declaration = builtinResources.find(({ plural }) => plural === "configmaps") as ResourceDeclaration;
const codec = new SchemaCodec({
  schemas: createSchemaRegistry(loadSchemaTable()),
  storageMediaType: "application/json",
  defaultsOf: () => undefined,
});
const objects = Array.from({ length: 600 }, (_, i): KubernetesObject => {
  const object = { metadata: { name: `c${i}`, namespace: "default", resourceVersion: "7" }, data: { text: "é".repeat(i) } };
  return object as KubernetesObject;
});
const states = objects.map((object) => new CachedObject(`default/${object.metadata?.name ?? ""}`, 7, object));
const meta = { resourceVersion: "9", continue: "next", remainingItemCount: 3 };
const list = { metadata: meta, items: objects };

describe("lists that are made in pieces", () => {
  it("are in protobuf the same bytes as in one", () => {
    const whole = codec.encodeProtobuf(list as unknown as KubernetesObject, { ...declaration.gvk, kind: "ConfigMapList" });
    expect(Buffer.concat([...encodeListProtobuf(codec, declaration, states, meta)]).equals(whole)).toBe(true);
    const [state] = states as [CachedObject];
    expect(Buffer.from(stateProtobuf(codec, declaration, state)).equals(codec.encodeProtobuf(state.object, declaration.gvk))).toBe(true);
  });

  it("are in JSON one document, in several pieces", () => {
    const pieces = [...encodeListJSON(declaration, states, meta)];
    expect(pieces.length).toBeGreaterThan(2);
    expect(JSON.parse(Buffer.concat(pieces).toString())).toEqual({ kind: "ConfigMapList", apiVersion: "v1", ...list });
  });
});
