// The utilities that scripts can expect.
import { awk } from "./awk/awk.js";
import type { Command } from "./process.js";
import { bracket, env, sleep, test, timeout, xargs } from "./utilities/control.js";
import * as fileManagement from "./utilities/file-management.js";
import * as filters from "./utilities/filters.js";
import * as output from "./utilities/output.js";
import { basename, chmod, find, mktemp } from "./utilities/paths.js";
import { grep, sed } from "./utilities/search.js";
import { sh } from "./utilities/sh.js";

export const standardCommands: Readonly<Record<string, Command>> = {
  ...fileManagement,
  ...filters,
  ...output,
  "[": bracket,
  awk,
  basename,
  chmod,
  egrep: (caller) => grep({ ...caller, args: ["-E", ...caller.args] }),
  env,
  false: () => 1,
  find,
  grep,
  mktemp,
  sed,
  sh,
  sleep,
  test,
  timeout,
  true: () => 0,
  xargs,
};
