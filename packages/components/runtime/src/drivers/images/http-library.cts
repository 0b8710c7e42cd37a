/** Loaded at the first pull, because it takes a sixth of a runtime's start. */
export = (): typeof import("undici") => require("undici");
