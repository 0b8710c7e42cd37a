// Ends a build: writes the bundles that this checkout runs, and that `npm run package` copies.
import { writeFileSync } from "node:fs";
import { areBundlesCurrent, bundleNameOf, onBundled } from "@lenj/base/programs";
import { inPackages, root } from "./checkout.js";
import { bundlePrograms } from "./package/bundler.js";
import { writeEnvtestAssets } from "./package/envtest-assets.js";
import { noticesFile, noticesOf } from "./package/notices.js";
import { bundlePages } from "./package/pages.js";
import { programs } from "./package/programs.js";

if (!areBundlesCurrent()) {
  const begun = new Date();
  const entries = Object.fromEntries(programs.map((program) => [bundleNameOf(program), inPackages(program)]));
  const metafiles = await bundlePrograms(entries, `${root}dist/programs`);
  writeFileSync(`${root}dist/programs/${noticesFile}`, noticesOf(...metafiles));
  onBundled(begun);
}
await bundlePages();
writeEnvtestAssets();
