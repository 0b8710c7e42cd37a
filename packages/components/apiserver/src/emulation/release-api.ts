// The resources, fields and rules of a release under its feature gates. Pure, and runs in a browser.
import { withFeatures } from "@lenj/api";
import type { ResourceDeclaration } from "@lenj/apimachinery";
import type { SchemaTable } from "@lenj/apimachinery/schema";
import { type Emulation, isGateOn } from "@lenj/component-base/emulation";
import { withoutGatedFields } from "./gated-fields.js";
import { type RuntimeConfig, servedResources } from "./served-api.js";

/** Those of `all` that are served. `table` is the release's. */
export function releaseDeclarations(
  all: readonly ResourceDeclaration[],
  table: SchemaTable,
  emulation: Emulation,
  config: RuntimeConfig = {},
): ResourceDeclaration[] {
  const served = withFeatures(servedResources(all, emulation, config), emulation.release, (gate) => isGateOn(gate, emulation));
  return withoutGatedFields(served, table, emulation);
}
