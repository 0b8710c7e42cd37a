// Recognizes the configuration files of kind and k3d, and converts them to a lab's file. Pure.
import { parseUserFile } from "@lenj/apimachinery/yaml";
import { Conversion, type ConversionHost, remainingPaths } from "./conversion.js";
import { convertK3d } from "./k3d.js";
import { convertKind } from "./kind.js";
import { type Mapping, mappingOf, textOf } from "./yaml-values.js";

export interface ForeignFile {
  readonly tool: string;
  readonly options: Mapping;
  /** The paths of the values that Lenj has no equivalent for. */
  readonly ignored: readonly string[];
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Undefined for any other file. Throws Error that names the file. */
export function convertForeignFile(file: string, text: string, host: ConversionHost, environment: Environment): ForeignFile | undefined {
  try {
    // k3d expands environment variables before it parses its file.
    const expand = (_: string, braced?: string, plain?: string): string => environment[braced ?? plain ?? ""] ?? "";
    const expanded = /apiVersion\W+k3d\.io\//.test(text) ? text.replace(/\$(?:\{(\w+)\}|(\w+))/g, expand) : text;
    const [first, ...others] = parseUserFile(expanded, { asTyped: true });
    const { apiVersion, kind, ...document } = mappingOf(first?.value);
    const tool = /^(kind|k3d)\.(x-k8s\.|sigs\.k8s\.)?io\//.exec(textOf(apiVersion))?.[1];
    if (tool === undefined) return undefined;
    const [expected, convert] = tool === "k3d" ? ["Simple", convertK3d] : ["Cluster", convertKind];
    if ((kind ?? expected) !== expected) throw new Error(`kind must be ${expected}, but is ${textOf(kind)}`);
    if (first?.duplicates[0] !== undefined) throw new Error(first.duplicates[0]);
    const conversion = new Conversion(host);
    convert(document, conversion);
    // Both tools read only the first document.
    const unread = others.map(({ line }) => `the document at line ${line}`);
    return { tool, options: conversion.options, ignored: [...remainingPaths(document), ...conversion.partlyIgnored, ...unread] };
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error });
  }
}
