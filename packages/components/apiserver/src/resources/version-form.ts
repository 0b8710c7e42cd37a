// Between what lies in the store and the objects of one served version.
import {
  formatAPIVersion,
  type GroupVersionKind,
  type KubernetesObject,
  type ResourceDeclaration,
  type StoragePlacement,
  semanticEqual,
} from "@lenj/apimachinery";
import type { ObjectCodec } from "../core/codec.js";
import type { ObjectStorage } from "../core/storage.js";
import type { ResourceExtension } from "../handlers/extension.js";

/** A promise only where something has to be waited for, such as a conversion webhook. */
export type Awaitable<T> = T | Promise<T>;

export interface VersionForm {
  /** The object of a record, in a version of the server's choice. Throws Error when the value is damaged. */
  read(value: Uint8Array): KubernetesObject;
  /** What `read` gave, in the served version and with its defaults; the caller may set their resourceVersion and nothing else. */
  toServed(objects: readonly KubernetesObject[], signal?: AbortSignal): Awaitable<readonly KubernetesObject[]>;
  /** The value to store for an object in the served version, and the object as it will be read back. Takes `object` over. */
  write(object: KubernetesObject, signal?: AbortSignal): Awaitable<{ readonly value: Uint8Array; readonly object: KubernetesObject }>;
  /** An object is written as it is served, and read the same. */
  readonly isDirect?: boolean;
  /** Present where equal objects can have different records, and different objects the same. */
  isSameRecord?(a: Uint8Array, b: Uint8Array): boolean;
  /** The record that `read` gave this for would be encrypted otherwise now. */
  isOutdated?(read: KubernetesObject): boolean;
}

/** The form over a storage that may have written a record in a way of its own that is no longer current. */
export function formOver(storage: Pick<ObjectStorage, "isOutdated">, form: VersionForm): VersionForm {
  if (storage.isOutdated === undefined) return form;
  const outdated = new WeakSet<KubernetesObject>();
  return {
    ...form,
    read: (value) => {
      const object = form.read(value);
      if (storage.isOutdated?.(value) === true) outdated.add(object);
      return object;
    },
    isOutdated: (read) => outdated.has(read),
  };
}

/** An object of one version of a resource in the form of another. Not a copy where nothing changes. */
export type Convert = (object: KubernetesObject, to: GroupVersionKind, signal?: AbortSignal) => Awaitable<KubernetesObject>;

/** One version of a resource that is to be served. */
export interface VersionSource {
  readonly declaration: ResourceDeclaration;
  readonly codec: ObjectCodec;
  readonly form: VersionForm;
  readonly convert: Convert;
  readonly extension?: ResourceExtension;
}

/** All served versions of one built-in resource, in the order given. */
export function builtinVersions(codec: ObjectCodec, versions: readonly ResourceDeclaration[]): VersionSource[] {
  const main = versions.find(({ storage }) => storage?.conversion === undefined) ?? (versions[0] as ResourceDeclaration);
  const { gvk, upgrade } = main.storage as StoragePlacement;
  const others = versions.filter((version) => version !== main);
  const decode = (value: Uint8Array): KubernetesObject => {
    const decoded = codec.decodeStored(value);
    if (upgrade !== undefined && decoded.apiVersion !== formatAPIVersion(gvk.group, gvk.version))
      return codec.normalize(upgrade(decoded), gvk).object;
    // An older server may have stored one of the other versions.
    const written = others.find(({ gvk: { group, version } }) => formatAPIVersion(group, version) === decoded.apiVersion);
    const object = written?.storage?.conversion?.toStorage(decoded) ?? decoded;
    main.defaults(object);
    return object;
  };
  // Every version asks for the same bytes, one after the other.
  const decoded = new WeakMap<Uint8Array, KubernetesObject>();
  const read = (value: Uint8Array): KubernetesObject => {
    const known = decoded.get(value) ?? decode(value);
    decoded.set(value, known);
    return known;
  };
  const convert: Convert = (object, to) => {
    const isOf = ({ gvk: { group, version } }: ResourceDeclaration, apiVersion: string | undefined): boolean =>
      formatAPIVersion(group, version) === apiVersion;
    const wanted = formatAPIVersion(to.group, to.version);
    if (object.apiVersion === wanted) return object;
    const stored = versions.find((version) => isOf(version, object.apiVersion))?.storage?.conversion?.toStorage(object) ?? object;
    return versions.find((version) => isOf(version, wanted))?.storage?.conversion?.fromStorage(stored) ?? stored;
  };
  return versions.map((declaration) => {
    const conversion = declaration.storage?.conversion;
    const form: VersionForm =
      conversion === undefined
        ? {
            isDirect: others.length === 0,
            read: others.length === 0 ? decode : read,
            toServed: (objects) => objects,
            write: (object) => {
              const settled = codec.settle(object, main.gvk, true);
              return { value: codec.encodeStored(settled, gvk), object: settled };
            },
          }
        : {
            read,
            toServed: (objects) => objects.map((object) => conversion.fromStorage(object)),
            isSameRecord: (a, b) => semanticEqual(decode(a), decode(b)),
            write: (object) => {
              const stored = conversion.toStorage(object);
              return { value: codec.encodeStored(stored, gvk), object: conversion.fromStorage(stored) };
            },
          };
    return { declaration, codec, form, convert };
  });
}
