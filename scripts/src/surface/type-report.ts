// API Extractor's report of the public entries: every type that users can reach. A change to one shows in review.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { Extractor, ExtractorConfig, ExtractorLogLevel } from "@microsoft/api-extractor";
import { packageDirectories, root } from "../checkout.js";
import { publicEntries } from "../package/recipes.js";

export const typeReport = "scripts/surface/public.api.md";

/** One report for all entries, because they share the Kubernetes types. */
export function reportTypes(): string {
  const projectFolder = `${root}dist/type-report`;
  const entry = `${projectFolder}/index.d.ts`;
  mkdirSync(projectFolder, { recursive: true });
  writeFileSync(`${projectFolder}/package.json`, JSON.stringify({ name: "lenj", version: "0.0.0", type: "module" }));
  writeFileSync(
    entry,
    publicEntries.map((name) => `export * as ${name.slice("@lenj/".length).replace("/", "_")} from "${name}";\n`).join(""),
  );
  const compilerOptions = {
    target: "ES2023",
    module: "NodeNext",
    types: ["node"],
    typeRoots: [`${root}node_modules/@types`],
    skipLibCheck: true,
  };
  const config = ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: `${projectFolder}/package.json`,
    configObject: {
      projectFolder,
      mainEntryPointFilePath: entry,
      bundledPackages: packageDirectories().map((directory) => `@lenj/${basename(directory)}`),
      newlineKind: "lf",
      compiler: { overrideTsconfig: { compilerOptions, files: [entry] } },
      apiReport: {
        enabled: true,
        reportFileName: "lenj",
        reportFolder: projectFolder,
        reportTempFolder: `${projectFolder}/temp`,
        includeForgottenExports: true,
      },
      messages: { compilerMessageReporting: { default: { logLevel: ExtractorLogLevel.Error } } },
    },
  });
  const messageCallback = (message: { category: string; handled: boolean }): void =>
    void (message.handled = message.category === "console");
  if (Extractor.invoke(config, { localBuild: true, messageCallback }).errorCount > 0)
    throw new Error("API Extractor cannot read the public entries");
  return readFileSync(`${projectFolder}/lenj.api.md`, "utf8");
}
