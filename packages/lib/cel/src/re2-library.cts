/** Loaded on first use: most processes compile no pattern. */
export = (): typeof import("re2js", { with: { "resolution-mode": "import" }}) => require("re2js");
