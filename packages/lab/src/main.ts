#!/usr/bin/env node
// Deprecated location of the `lenj` command, kept for scripts that run this file. The command is in packages/cli.
import { pathToFileURL } from "node:url";
import { programOf } from "@lenj/base/programs";

await import(pathToFileURL(programOf("cli")).href);
