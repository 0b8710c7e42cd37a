import { createRequire } from "node:module";

const requireNow = createRequire(import.meta.url);

/** Loaded on first use: most processes never read YAML. */
export const loadYAMLLibrary = (): typeof import("yaml") => requireNow("yaml") as typeof import("yaml");
