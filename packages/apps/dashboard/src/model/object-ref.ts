// How the page names kinds and objects. The service finds the version and the resource by discovery. Pure.
import type { KubeObject } from "@lenj/client";

export interface KindRef {
  readonly group: string;
  /** "Deployment", or the resource's name, "deployments". */
  readonly kind: string;
}

export interface ObjectRef extends KindRef {
  readonly namespace?: string | undefined;
  readonly name: string;
}

/** "Deployment.apps", or "Pod". */
export const formatKind = ({ group, kind }: KindRef): string => (group === "" ? kind : `${kind}.${group}`);

export function parseKind(text: string): KindRef {
  const [kind = "", ...group] = text.split(".");
  return { group: group.join("."), kind };
}

/** "Deployment.apps/shop/web", or "Node/node-1". */
export const formatRef = (ref: ObjectRef): string => [formatKind(ref), ...(ref.namespace ? [ref.namespace] : []), ref.name].join("/");

export function parseRef(text: string): ObjectRef | undefined {
  const [, kind, namespace, name] = /^([^/]+)\/(?:([^/]+)\/)?([^/]+)$/.exec(text) ?? [];
  return kind === undefined || name === undefined ? undefined : { ...parseKind(kind), namespace, name };
}

/** Of an owner reference or an object reference. */
export function refTo(reference: Partial<Record<"apiVersion" | "kind" | "namespace" | "name", string | undefined>>): ObjectRef {
  const { apiVersion = "", kind = "", namespace, name = "" } = reference;
  return { group: /^(.*)\//.exec(apiVersion)?.[1] ?? "", kind, namespace, name };
}

export const refOf = ({ apiVersion, kind, metadata }: KubeObject): ObjectRef => refTo({ ...metadata, apiVersion, kind });
export const podRef = ({ namespace, name }: Pick<ObjectRef, "namespace" | "name">): ObjectRef => refTo({ kind: "Pod", namespace, name });
export const nodeRef = (name: string): ObjectRef => refTo({ kind: "Node", name });

/** The arguments that name the object to kubectl and `lenj why`. */
export const argumentsOf = (ref: ObjectRef): string =>
  `${formatKind(ref).toLowerCase()}/${ref.name}${ref.namespace ? ` -n ${ref.namespace}` : ""}`;

export const createdMsOf = ({ metadata }: KubeObject): number => Date.parse(metadata?.creationTimestamp ?? "");
