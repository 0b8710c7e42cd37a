// The licence notices of the third-party code in a bundle, from esbuild's record of what went into it.
import { readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Metafile } from "esbuild";
import { root } from "../checkout.js";

export const noticesFile = "THIRD_PARTY_NOTICES.txt";

/** Throws for a bundled package that has no licence text. */
export function noticesOf(...metafiles: Metafile[]): string {
  const filesOfPackage = new Map<string, string[]>();
  const outputs = metafiles.flatMap((metafile) => Object.values(metafile.outputs));
  for (const file of new Set(outputs.flatMap(({ inputs }) => Object.keys(inputs)))) {
    const directory = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0];
    if (directory !== undefined) filesOfPackage.set(directory, [...(filesOfPackage.get(directory) ?? []), resolve(root, file)]);
  }
  const notices = new Set([...filesOfPackage].map(([directory, files]) => noticeOf(resolve(root, directory), files)));
  const introduction = "This package bundles code from the packages below. The full text of the Apache License 2.0 is in LICENSE.";
  return `${[introduction, ...[...notices].sort()].join(`\n\n${"=".repeat(80)}\n`)}\n`;
}

function noticeOf(directory: string, bundledFiles: readonly string[]): string {
  const { name, version, license } = JSON.parse(readFileSync(`${directory}/package.json`, "utf8")) as Record<string, unknown>;
  const textsOf = (pattern: RegExp): string[] =>
    readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry.isFile() && pattern.test(entry.name))
      .map((entry) => readFileSync(`${directory}/${entry.name}`, "utf8").trim())
      .filter((text) => text !== "");
  const licenseFiles = textsOf(/^(?:licen[cs]e|copying)/i);
  // pg-types and pgpass have theirs at the end of the README.
  const inReadme = (): string[] =>
    textsOf(/^readme/i).flatMap((text) => /^#+ licen[cs]e\s+(.*Permission is hereby granted.*)/ims.exec(text)?.[1] ?? []);
  const licenses = licenseFiles.length > 0 ? licenseFiles : [...licenseHeadersOf(bundledFiles), ...inReadme()];
  if (licenses.length === 0) throw new Error(`${name} ${version} is bundled, but ${directory} has no licence text`);
  const title = `${name} ${version}${typeof license === "string" ? ` - ${license}` : ""}`;
  return [title, ...licenses, ...textsOf(/^notice/i)].join("\n\n");
}

/** Some packages, such as @bufbuild/protobuf, state their licences only at the top of each file. */
function licenseHeadersOf(files: readonly string[]): string[] {
  const headers = files.map(
    (file) =>
      /^(?:\/\/.*\n)+/m
        .exec(readFileSync(file, "utf8"))?.[0]
        .replace(/^\/\/ ?/gm, "")
        .trim() ?? "",
  );
  const grant = /Licensed under|Redistribution and use|Permission is hereby granted/;
  return [...new Set(headers.filter((header) => header.startsWith("Copyright") && grant.test(header)))].sort();
}
