// The utilities that scripts can expect.
import type { Command } from "./process.js";
import { bracket, env, sleep, test, timeout, xargs } from "./utilities/control.js";
import * as fileManagement from "./utilities/file-management.js";
import * as filters from "./utilities/filters.js";
import * as output from "./utilities/output.js";
import { grep, sed } from "./utilities/search.js";
import { sh } from "./utilities/sh.js";

export const standardCommands: Readonly<Record<string, Command>> = {
  ...fileManagement,
  ...filters,
  ...output,
  "[": bracket,
  env,
  false: () => 1,
  grep,
  sed,
  sh,
  sleep,
  test,
  timeout,
  true: () => 0,
  xargs,
};
