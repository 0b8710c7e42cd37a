import { compileLabelSelector, type LabelSelector } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";

/** The selector as Scale.status.selector carries it; "" when there is none. */
export function scaleSelector(selector: LabelSelector | undefined): string {
  // A selector that was stored before a rule existed must leave the scale readable.
  return attempt(() => compileLabelSelector(selector).toString()) ?? "";
}
