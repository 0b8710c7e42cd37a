// Scripts, Compose files and editors' settings name programs by paths such as packages/store/dist/main.js. Those paths are public, so
// the build writes a small file at each, wherever the program's source is.
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { basename, dirname, relative, sep } from "node:path";
import { bundleNameOf } from "@lenj/base/programs";
import { envtestPrograms, mainOf, processes } from "./programs.js";

const bundleOf = (program: string): string => `dist/programs/${bundleNameOf(program)}.js`;

/** Paths below packages/, and the files that they run. */
const entryPoints: readonly (readonly [path: string, target: string])[] = [
  ...[...["cli", ...processes].map(mainOf), "lab/dist/deploy.js", "lab/dist/bin/stress.js"].map((path) => [path, bundleOf(path)] as const),
  [mainOf("lab"), bundleOf(mainOf("cli"))],
];

/** `top` is a checkout or a package. */
export function writeEntryPoints(top: string): void {
  const write = (path: string, target: string, textOf: (target: string) => string): void => {
    if (!existsSync(`${top}/${target}`)) return;
    const file = `${top}/packages/${path}`;
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, textOf(relative(dirname(file), `${top}/${target}`).replaceAll(sep, "/")), { mode: 0o755 });
  };
  for (const [path, target] of entryPoints) write(path, target, (to) => `#!/usr/bin/env node\nimport "${to}";\n`);
  for (const program of envtestPrograms) {
    const path = `envtest/assets/${basename(program, ".js")}`;
    write(path, bundleOf(program), (to) => `#!/bin/sh\nexec node "$(dirname "$(readlink -f "$0")")/${to}" "$@"\n`);
    write(`${path}.cmd`, bundleOf(program), (to) => `@node "%~dp0${to}" %*\r\n`);
  }
}
