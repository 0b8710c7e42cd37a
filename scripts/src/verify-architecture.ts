// Checks the architecture's rules on the tree: a group imports only groups below it, and what a package imports is declared both
// in its package.json and its tsconfig; no files import each other in a cycle; I/O happens only at a package's edges, and `core/`
// directories are also synchronous. Prints every violation and exits with 1 if there is one.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, posix, relative } from "node:path";
import { groups, packageDirectories, root } from "./checkout.js";
import { findCycles } from "./import-cycles.js";

interface Package {
  readonly name: string;
  readonly directory: string;
  readonly group: string;
  readonly dependencies: ReadonlySet<string>;
  readonly devDependencies: ReadonlySet<string>;
  /** Directories of the referenced projects. */
  readonly references: ReadonlySet<string>;
}

/** Packages that only some others may use. */
const reservedFor: Readonly<Record<string, readonly string[]>> = {
  "@lenj/raft": ["@lenj/store", "@lenj/virtual-world", "@lenj/simulator"],
  "@lenj/mvcc": ["@lenj/store", "@lenj/virtual-world", "@lenj/simulator"],
};

/** Only these files may do I/O, so that everything else runs in virtual time from a seed. `page/` runs in a browser. */
const edges = /\/src\/(?:(?:main|options|deploy)\.ts$|(?:actions|bin|commands|launchers|page)\/|(?:.*\/)?(?:drivers|testing)\/)/;

type Bans = readonly (readonly [pattern: RegExp, instead: string])[];

/** What nothing but an edge may name, with the reason to give. */
const seedBans: Bans = [
  [/\bnew Date\(\s*\)|\bDate\.now\b/, "take the time from a Clock"],
  [/\bnew SystemClock\b|\bperformance\.now\b|\bAbortSignal\.timeout\b/, "take a Clock"],
  [/\bMath\.random\b|\bnew SystemRandom\b|\brandom(UUID|Bytes|Int)\b/, "take a Random"],
  [/\bset(Timeout|Interval|Immediate)\b(?!:)/, "timers belong in drivers/, or take a Clock"],
  [
    /\bprocess\.(argv|cwd|env|exit|hrtime|kill|memoryUsage|nextTick|on|once|pid|platform|stderr|stdin|stdout)\b/,
    "process belongs in main.ts, options.ts or drivers/",
  ],
  [/\bconsole\./, "take a Logger"],
];

const coreBans: Bans = [
  ...seedBans,
  [/\bfrom\s+"node:/, "Node's modules belong in drivers/"],
  [/\bawait\b|\basync\b/, "cores are synchronous"],
];

/** Types are free, and so are modules that only calculate or pass on what they are given, and telling addresses apart. */
const packageBans: Bans = [
  ...seedBans,
  [
    /^(?!import (type |\{ isIP(v4|v6)? \} )).*\bfrom\s+"node:(?!(buffer|crypto|events|module|path|stream|url|util|zlib)")/,
    "files, sockets and processes belong in drivers/",
  ],
];

const breaches: string[] = [];
const imports = new Map<string, string[]>();
const packages = readPackages();
for (const pkg of packages.values()) {
  checkManifest(pkg);
  for (const file of sourceFiles(join(root, pkg.directory, "src"))) checkFile(pkg, file);
}
for (const cycle of findCycles(imports)) breaches.push(`${cycle[0]}: import cycle among ${cycle.join(", ")}`);
for (const breach of breaches) process.stdout.write(`${breach}\n`);
process.stdout.write(breaches.length === 0 ? `The rules hold in ${packages.size} packages.\n` : `${breaches.length} breaches.\n`);
process.exitCode = breaches.length === 0 ? 0 : 1;

function readPackages(): Map<string, Package> {
  const found = packageDirectories().map((directory): Package => {
    const manifest = readJSON(join(root, directory, "package.json")) as { name: string; dependencies?: object; devDependencies?: object };
    const { references = [] } = readJSON(join(root, directory, "tsconfig.json")) as { references?: { path: string }[] };
    return {
      name: manifest.name,
      directory,
      group: directory.split("/")[1] ?? "",
      dependencies: new Set(Object.keys(manifest.dependencies ?? {})),
      devDependencies: new Set(Object.keys(manifest.devDependencies ?? {})),
      references: new Set(references.map(({ path }) => posix.join(directory, path))),
    };
  });
  return new Map(found.map((pkg) => [pkg.name, pkg]));
}

function readJSON(path: string): unknown {
  return JSON.parse(readFileSync(path, "utf8"));
}

function checkManifest(pkg: Package): void {
  for (const target of packages.values()) {
    const objection = pkg.dependencies.has(target.name) ? objectionTo(pkg, target) : undefined;
    if (objection !== undefined) breaches.push(`${pkg.directory}/package.json: depends on ${target.name}, but ${objection}`);
    if (pkg.references.has(target.directory) && !pkg.dependencies.has(target.name) && !pkg.devDependencies.has(target.name))
      breaches.push(`${pkg.directory}/tsconfig.json: refers to ${target.name}, which package.json does not name`);
  }
}

/** Within a group, the compiler rejects cycles. */
function objectionTo(from: Package, to: Package): string | undefined {
  if (reservedFor[to.name]?.includes(from.name) === false) return `only ${reservedFor[to.name]?.join(", ")} may use it`;
  if (from.group === "components" && to.group === "components") return "components talk to each other only through APIs";
  return groups.indexOf(to.group) > groups.indexOf(from.group) ? `${to.group}/ is above ${from.group}/` : undefined;
}

function* sourceFiles(folder: string): IterableIterator<string> {
  if (!existsSync(folder)) return;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      if (entry.name !== "gen") yield* sourceFiles(path);
    } else if (/\.(?:tsx?|cts)$/.test(entry.name)) yield path;
  }
}

function checkFile(pkg: Package, path: string): void {
  const text = readFileSync(path, "utf8");
  const shown = relative(root, path);
  const imported: string[] = [];
  imports.set(shown, imported);
  const isTest = pkg.group === "test" || /\.test\.tsx?$/.test(path) || path.includes("/src/testing/");
  for (const [, named, called, bare] of text.matchAll(
    /(?:^|\s)(?:import|export)\s[^"';]*?from\s+"([^"]+)"|\bimport\("([^"]+)"\)|^import\s+"([^"]+)"/gm,
  )) {
    const specifier = named ?? called ?? bare ?? "";
    if (specifier.startsWith("@lenj/")) checkImport(pkg, shown, specifier, isTest);
    else if (specifier.startsWith("."))
      imported.push(...[".ts", ".tsx"].map((extension) => join(dirname(shown), specifier.replace(/\.js$/, extension))));
  }
  if (path.includes("/core/") && !["lib", "kube"].includes(pkg.group) && !isTest)
    checkBans(shown, text, { bans: coreBans, place: "a core" });
  else if (!isTest && !edges.test(path)) checkBans(shown, text, { bans: packageBans, place: "a package's inside" });
}

function checkImport(pkg: Package, file: string, specifier: string, isTest: boolean): void {
  const [scope, folder, ...rest] = specifier.split("/");
  const name = `${scope}/${folder}`;
  const target = packages.get(name);
  if (rest[0] === "src" || rest[0] === "dist") breaches.push(`${file}: imports ${specifier}; use one of the package's entries`);
  if (target === undefined) {
    breaches.push(`${file}: imports ${specifier}, which is no package here`);
    return;
  }
  if (target === pkg) return;
  const isTestEntry = rest[0] === "testing" && isTest && pkg.devDependencies.has(name);
  const objection = isTestEntry ? undefined : objectionTo(pkg, target);
  if (objection !== undefined) breaches.push(`${file}: imports ${specifier}, but ${objection}`);
  if (!pkg.dependencies.has(name) && !pkg.devDependencies.has(name))
    breaches.push(`${file}: imports ${name}, which package.json does not name`);
  if (!pkg.references.has(target.directory)) breaches.push(`${file}: imports ${name}, which tsconfig.json does not refer to`);
}

function checkBans(file: string, text: string, { bans, place }: { readonly bans: Bans; readonly place: string }): void {
  const code = stripCommentsAndTexts(text);
  for (const [index, line] of code.split("\n").entries()) {
    for (const [pattern, instead] of bans) {
      const match = pattern.exec(line);
      if (match !== null) breaches.push(`${file}:${index + 1}: ${match[0].trim()} in ${place}: ${instead}`);
    }
  }
}

/** Keeps line numbers. Import paths survive, since a ban looks at them. */
function stripCommentsAndTexts(text: string): string {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, " "))
    .replace(/(^|[^:"])\/\/.*$/gm, "$1")
    .replace(/`(?:\\.|[^`\\])*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/g, (literal) =>
      literal.startsWith('"node:') ? literal : literal.replace(/[^\n]/g, " "),
    );
}
