#!/usr/bin/env node
import { run } from "./bin/run.mjs";

await run("cli");
