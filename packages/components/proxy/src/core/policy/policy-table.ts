// The table of NetworkPolicies: what every packet between pods meets, and the scripts that install it. Pure.
import { type IPFamily, wordsOf } from "../ip-family.js";
import { declare, formatChange, formatRemoval, formatReplacement, type TableContent, type TableLayout } from "../nft-table.js";
import { directions, heldRangesOf, knownPods, podsOf } from "./policy-plan.js";

const layoutOf = (family: IPFamily = "IPv4"): TableLayout => ({
  family: wordsOf[family].ip,
  name: "lenj-policies",
  maps: [...directions.map(podsOf), ...directions.map(heldRangesOf), knownPods],
});

/** A base chain that always has rules, as "FAMILY TABLE CHAIN". */
export const canaryOf = (family: IPFamily): string => `${layoutOf(family).family} ${layoutOf(family).name} forward-ingress`;

/**
 * Only what is forwarded: the node itself always reaches its pods, which probes need. Services' addresses are rewritten before, and answers
 * belong to connections that were allowed.
 */
function fixedParts(family: IPFamily = "IPv4"): string[] {
  const [layout, { ip, addressType }] = [layoutOf(family), wordsOf[family]];
  const hooks = directions.flatMap((direction, position) => {
    const [side, chain] = [direction === "ingress" ? "daddr" : "saddr", `forward-${direction}`];
    return [
      declare(layout, "map", `${podsOf(direction)} { type ${addressType} : verdict; }`),
      declare(layout, "set", `${heldRangesOf(direction)} { type ${addressType}; flags interval; }`),
      // Each direction is a hook of its own: an accept ends only the one that says it.
      declare(layout, "chain", `${chain} { type filter hook forward priority ${10 + position}; }`),
      declare(layout, "rule", `${chain} ct state established,related accept`),
      declare(layout, "rule", `${chain} ${ip} ${side} @${heldRangesOf(direction)} ${ip} ${side} != @${knownPods} drop`),
      declare(layout, "rule", `${chain} ${ip} ${side} vmap @${podsOf(direction)}`),
    ];
  });
  return [declare(layout, "set", `${knownPods} { type ${addressType}; }`), ...hooks];
}

/** A script that replaces whatever the table held. */
export const formatPolicies = (content: TableContent, family?: IPFamily): string =>
  formatReplacement(layoutOf(family), fixedParts(family), content);

/** A script from one content to the next; empty when nothing changed. */
export const formatPolicyChange = (installed: TableContent, desired: TableContent, family?: IPFamily): string =>
  formatChange(layoutOf(family), installed, desired);

/** A script after which no policy holds. */
export const formatNoPolicies = (family?: IPFamily): string => formatRemoval(layoutOf(family));
