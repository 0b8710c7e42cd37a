// Recognizes the configuration files of kind and k3d, and converts them to a lab's file. Pure.
import { parseUserFile } from "@lenj/apimachinery/yaml";
import type { NodeMount } from "@lenj/lab";
import { Conversion, type ConversionHost } from "./conversion.js";
import { convertK3d } from "./k3d.js";
import { convertKind } from "./kind.js";
import { type Mapping, mappingOf, textOf } from "./yaml-values.js";

export interface ForeignFile {
  readonly tool: string;
  readonly options: Mapping;
  readonly mounts: readonly NodeMount[];
  /** The settings that Lenj cannot honour. */
  readonly refused: readonly string[];
}

interface Host extends ConversionHost {
  /** The lowest port on which the user may listen. */
  readonly portMin: number;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Undefined for any other file. Throws Error that names the file. */
export function convertForeignFile(file: string, text: string, host: Host, environment: Environment): ForeignFile | undefined {
  try {
    // k3d expands environment variables before it parses its file.
    const expand = (_: string, braced?: string, plain?: string): string => environment[braced ?? plain ?? ""] ?? "";
    const expanded = /apiVersion\W+k3d\.io\//.test(text) ? text.replace(/\$(?:\{(\w+)\}|(\w+))/g, expand) : text;
    // Both tools read only the first document.
    const [first] = parseUserFile(expanded, { asTyped: true });
    const { apiVersion, kind, ...document } = mappingOf(first?.value);
    const tool = /^(kind|k3d)\.(x-k8s\.|sigs\.k8s\.)?io\//.exec(textOf(apiVersion))?.[1];
    if (tool === undefined) return undefined;
    const [expected, convert] = tool === "k3d" ? ["Simple", convertK3d] : ["Cluster", convertKind];
    if ((kind ?? expected) !== expected) throw new Error(`kind must be ${expected}, but is ${textOf(kind)}`);
    if (first?.duplicates[0] !== undefined) throw new Error(first.duplicates[0]);
    const conversion = new Conversion(host);
    convert(document, conversion, host.portMin);
    return { tool, options: conversion.options, mounts: conversion.sharedMounts(), refused: conversion.refusedIn(document) };
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error });
  }
}
