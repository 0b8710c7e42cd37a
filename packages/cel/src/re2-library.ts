import { createRequire } from "node:module";

const requireNow = createRequire(import.meta.url);

/** Loaded at its first use, because most processes compile no pattern. */
export const loadRE2Library = (): typeof import("re2js") => requireNow("re2js") as typeof import("re2js");
