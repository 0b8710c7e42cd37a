// Finds Lenj's own files. An installed package has them at the same paths as a checkout.
// No other shipped module may use `import.meta`, because bundling moves it; the build fails if one does.
import { readFileSync } from "node:fs";
import { root } from "#root";

/** `path` is relative to the top of the checkout or package, and a trailing slash is kept. */
export const lenjPath = (path = ""): string => `${root}${path}`;

export const lenjVersion = (): string => (JSON.parse(readFileSync(lenjPath("package.json"), "utf8")) as { version: string }).version;
