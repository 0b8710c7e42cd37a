#!/usr/bin/env node
// `lenj` where it was installed from a git URL, and what `npx lenj` runs in a checkout; one that is not built says so.
import { existsSync } from "node:fs";

// A checkout may have both, and its package may be of an older commit.
const program = ["../packages/cli/dist/main.js", "../dist/install/packages/cli/dist/main.js"]
  .map((path) => new URL(path, import.meta.url))
  .find((path) => existsSync(path));
if (program !== undefined) await import(program.href);
else {
  process.stderr.write(
    "lenj: this checkout is not built yet: run `npm start`, which builds it and brings a lab up (half a minute the first time)\n",
  );
  process.exitCode = 1;
}
