// Ends a build: bundles the cluster's programs for the labs of this checkout, unless what is there is new enough.
import { bundlePrograms } from "./package/bundler.js";
import { heavyCommands, labPrograms, mainOf, processes, starters } from "./package/programs.js";

const ownPrograms = new URL("../../packages/base/dist/drivers/programs.js", import.meta.url).href;
const { areBundlesCurrent, onBundled } = (await import(ownPrograms)) as { areBundlesCurrent(): boolean; onBundled(begun: Date): void };

if (!areBundlesCurrent()) {
  const begun = new Date();
  await bundlePrograms([...processes.map(mainOf), ...labPrograms], starters, heavyCommands);
  onBundled(begun);
}
