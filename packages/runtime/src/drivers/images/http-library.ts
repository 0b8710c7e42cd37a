import { createRequire } from "node:module";

const requireNow = createRequire(import.meta.url);

/** Loaded at the first pull, because it takes a sixth of a runtime's start. */
export const loadUndici = (): typeof import("undici") => requireNow("undici") as typeof import("undici");
