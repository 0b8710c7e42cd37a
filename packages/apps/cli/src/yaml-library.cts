/** Loaded on first use: most commands never read YAML. */
export = (): typeof import("yaml") => require("yaml");
