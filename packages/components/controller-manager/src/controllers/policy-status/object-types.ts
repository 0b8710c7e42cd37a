// Which types the objects have that a policy is about: of built-in kinds from their schemas, of custom ones from their definitions.
// Source: k8s.io/apiserver pkg/admission/plugin/policy/validating/typechecking.go.

import type { CelType } from "@lenj/apimachinery/cel";
import type { JSONSchemaProps } from "@lenj/apimachinery/schema";
import { compareStrings } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";

/** Each type is checked on its own: more would take long, and say the same. */
const typesMax = 10;

export interface ObjectType {
  /** "apps/v1, Kind=Deployment". */
  readonly kind: string;
  readonly type: CelType;
}

export interface Definition extends KubeObject {
  readonly spec?: {
    readonly group?: string;
    readonly names?: { readonly plural?: string; readonly kind?: string };
    readonly versions?: readonly { readonly name?: string; readonly schema?: { readonly openAPIV3Schema?: JSONSchemaProps } }[];
  };
}

export interface ObjectTypes {
  ofRules(rules: readonly admissionregistrationv1.NamedRuleWithOperations[]): readonly ObjectType[];
  ofKind(apiVersion: string, kind: string): ObjectType | undefined;
}

interface Entry {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly type: () => CelType | undefined;
}

/** The schemas are large: only who has a policy loads them. */
export async function loadObjectTypes(definitions: () => readonly Definition[]): Promise<ObjectTypes> {
  const [{ builtinResources }, schemas, { loadSchemaTable }] = await Promise.all([
    import("@lenj/api"),
    import("@lenj/apimachinery/schema"),
    import("@lenj/proto/k8s-schema"),
  ]);
  const registry = schemas.createSchemaRegistry(loadSchemaTable());
  const builtin = builtinResources.map(({ gvk, plural }): Entry => {
    const type = (): CelType | undefined => {
      const schema = registry.kind(gvk);
      return schema && schemas.celTypeOfSchema(schema);
    };
    return { ...gvk, resource: plural, type };
  });
  const objectMeta = registry.type("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");
  const metadata = objectMeta && schemas.celTypeOfSchema(objectMeta);
  const custom = (): Entry[] =>
    definitions().flatMap(({ spec: { group = "", names = {}, versions = [] } = {} }) =>
      versions.map(({ name: version = "", schema }) => {
        const { kind = "", plural: resource = "" } = names;
        const type = (): CelType | undefined =>
          schema?.openAPIV3Schema && withMetadata(schemas.celTypeOf(schema.openAPIV3Schema, kind, true), metadata);
        return { group, version, kind, resource, type };
      }),
    );
  const typed = ({ group, version, kind, type }: Entry): ObjectType[] => {
    const found = type();
    return found === undefined ? [] : [{ kind: `${group}/${version}, Kind=${kind}`, type: found }];
  };
  return {
    ofRules: (rules) => {
      const all = [...builtin, ...custom()];
      const named = rules.flatMap(({ apiGroups = [], apiVersions = [], resources = [] }) =>
        // What a wildcard means changes with the cluster.
        [...apiGroups, ...apiVersions].some((name) => name.includes("*"))
          ? []
          : all.filter(
              ({ group, version, resource }) => apiGroups.includes(group) && apiVersions.includes(version) && resources.includes(resource),
            ),
      );
      return [...new Set(named)]
        .slice(0, typesMax)
        .sort((a, b) => compareStrings([a.group, a.version, a.kind].join("/"), [b.group, b.version, b.kind].join("/")))
        .flatMap(typed);
    },
    ofKind: (apiVersion, wanted) =>
      [...builtin, ...custom()]
        .filter(({ group, version, kind }) => kind === wanted && (group === "" ? version : `${group}/${version}`) === apiVersion)
        .flatMap(typed)[0],
  };
}

/** All objects have the same, whatever their definition says of it. */
function withMetadata(type: CelType | undefined, metadata: CelType | undefined): CelType | undefined {
  if (type?.fields === undefined || metadata === undefined) return type;
  return { ...type, fields: new Map([...type.fields, ["metadata", metadata]]) };
}
