// Recognizes the configuration files of kind and k3d, and converts them to a lab's file. Pure.
import { parseYAML } from "@lenj/apimachinery/yaml";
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
    const tool = /^(kind|k3d)\.(x-k8s\.|sigs\.k8s\.)?io\//.exec(textOf(mappingOf(parseYAML(text).value)["apiVersion"]))?.[1];
    if (tool === undefined) return undefined;
    // k3d expands environment variables in its file.
    const expand = (_: string, braced?: string, plain?: string): string => environment[braced ?? plain ?? ""] ?? "";
    const { value } = parseYAML(tool === "k3d" ? text.replace(/\$(?:\{(\w+)\}|(\w+))/g, expand) : text);
    const { apiVersion: _, kind: __, ...document } = mappingOf(copyOf(value));
    const conversion = new Conversion(host);
    (tool === "k3d" ? convertK3d : convertKind)(document, conversion);
    return { tool, options: conversion.options, ignored: remainingPaths(document) };
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error });
  }
}

/** YAML aliases share their values, and converters change them. */
const copyOf = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (_, item: unknown) => (typeof item === "bigint" ? String(item) : item)));
