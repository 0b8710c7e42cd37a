// The TypeScript declarations of a package's entries, with all that they refer to.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative, sep } from "node:path";
import { root } from "../checkout.js";
import { editSource, replacing } from "../edit-source.js";

/** Where a package has the declarations of a compiled file. */
export const declarationsOf = (file: string): string =>
  `types/${relative(`${root}packages`, file).replaceAll(sep, "/").slice(0, -".js".length)}.d.ts`;

/** Copies the declarations of compiled files below `directory`. Imports of Lenj's own packages become relative. */
export function copyDeclarations(entries: readonly string[], directory: string): void {
  const files = new Set(entries);
  for (const file of files) {
    const source = readFileSync(`${file.slice(0, -".js".length)}.d.ts`, "utf8").split("//# sourceMappingURL=")[0] ?? "";
    const text = editSource(source, "d.ts", (node) => {
      const specifier = node.type === "TSImportType" ? node.argument : "source" in node ? node.source : undefined;
      if (specifier?.type !== "StringLiteral" || specifier.value.startsWith("node:")) return undefined;
      // Bundled libraries are not installed. Only private types refer to theirs.
      if (!/^(?:\.|#|@lenj\/)/.test(specifier.value))
        return replacing(node, node.type === "TSImportType" ? "any" : `// @ts-ignore\n${source.slice(node.start ?? 0, node.end ?? 0)}`);
      const target = createRequire(file).resolve(specifier.value);
      files.add(target);
      return replacing(specifier, JSON.stringify(`./${relative(dirname(file), target).replaceAll(sep, "/")}`));
    });
    const copy = join(directory, declarationsOf(file));
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, text);
  }
}
