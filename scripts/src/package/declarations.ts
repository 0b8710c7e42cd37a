// The TypeScript declarations of a package's doors, with all that they refer to, in the checkout's layout.
import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path/posix";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const specifier = /(\bfrom\s+|\bimport\(|\bimport\s+)"([^"]+)"/g;

/** Copies `entries` (declaration files of the checkout) below `folder`; our own packages become relative paths. */
export function copyDeclarations(entries: readonly string[], folder: string): void {
  const waiting = [...entries];
  const done = new Set<string>();
  for (let file = waiting.pop(); file !== undefined; file = waiting.pop()) {
    if (done.has(file)) continue;
    done.add(file);
    const from = file;
    const text = readFileSync(`${root}${file}`, "utf8").replace(specifier, (all, before: string, name: string) => {
      const target = targetOf(from, name);
      if (target === undefined) return all;
      waiting.push(target);
      const path = relative(dirname(from), target).replace(/\.d\.ts$/, ".js");
      return `${before}"${path.startsWith(".") ? path : `./${path}`}"`;
    });
    cpSync(`${root}${file}`, `${folder}/${file}`);
    writeFileSync(`${folder}/${file}`, text.replace(/^\/\/# sourceMappingURL=.*$/m, ""));
  }
}

/** The declaration file that an import means; undefined for outside packages. */
function targetOf(from: string, name: string): string | undefined {
  if (name.startsWith(".")) return join(dirname(from), name.replace(/\.js$/, ".d.ts"));
  if (!name.startsWith("@lenj/")) return undefined;
  const [, packageName = "", ...door] = name.split("/");
  const manifest = JSON.parse(readFileSync(`${root}packages/${packageName}/package.json`, "utf8")) as {
    exports: Record<string, { types?: string }>;
  };
  const types = manifest.exports[["."].concat(door).join("/")]?.types;
  const target = types === undefined ? undefined : join("packages", packageName, types);
  return target !== undefined && existsSync(`${root}${target}`) ? target : undefined;
}
