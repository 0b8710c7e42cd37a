/** Loaded on first use: most processes never read YAML. */
export = (): typeof import("yaml") => require("yaml");
