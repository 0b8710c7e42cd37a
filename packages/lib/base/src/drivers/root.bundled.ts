import { join } from "node:path";

/** Bundles are CommonJS files in dist/programs. */
export const root: string = join(__dirname, "../../");
