// The commands of the root package: in a checkout, and where it was installed from a git URL or from `npm pack`.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

/** `name` is a bundle of dist/programs. */
export function run(name) {
  // A checkout may have both, and its dist/install may be of an older commit.
  const program = ["", "dist/install/"].map((base) => new URL(`../../${base}dist/programs/${name}.js`, import.meta.url)).find(existsSync);
  if (program !== undefined) return void createRequire(program)(fileURLToPath(program));
  const isCheckout = existsSync(new URL("../setup.mjs", import.meta.url));
  process.stderr.write(
    isCheckout
      ? "lenj: this checkout is not built yet: run `npm start`, which builds it and brings a lab up\n"
      : "lenj: this package was installed without its build script. Install it again with scripts allowed, or install the tarball of `npm run package`.\n",
  );
  process.exitCode = 1;
}
