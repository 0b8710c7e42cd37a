// How the path of an Ingress rule is matched. Pure. Source: Ingress API, path types; ingress-nginx, Ingress path matching.
import { patternError } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { type PathMatch, quotePattern } from "../matching.js";
import type { Flavor } from "./classes.js";

export interface PathReading {
  /** Undefined: it is not a valid regular expression. */
  readonly match: PathMatch | undefined;
  readonly problem?: string;
}

/** The part before the first special character of a regular expression. */
export const literalStartOf = (path: string): string => /^[^\\^$.|?*+()[{]*/.exec(path)?.[0] ?? "";

export const startingWith = (text: string, length = text.length): PathMatch => ({ type: "Pattern", pattern: quotePattern(text), length });

export function readPath({ path = "/", pathType }: networkingv1.HTTPIngressPath, flavor: Flavor, usesRegex: boolean): PathReading {
  if (usesRegex) {
    // Case-insensitive and anchored at the start only, as in ingress-nginx.
    const isExact = pathType === "Exact";
    const pattern = isExact ? `${quotePattern(path)}$` : `(?i)${path}`;
    const error = patternError(pattern);
    if (error === undefined) return { match: { type: "Pattern", pattern, length: path.length + (isExact ? 0.5 : 0) } };
    return { match: undefined, problem: `The path ${JSON.stringify(path)} is not served: ${error}. Lenj uses RE2 syntax.` };
  }
  if (pathType === "Exact") return { match: { type: "Exact", value: path } };
  if (/[([|^$]|\.[*+]/.test(path)) {
    const problem = `The path ${JSON.stringify(path)} is matched literally. For a regular expression, set nginx.ingress.kubernetes.io/use-regex to "true".`;
    return { match: { type: "Prefix", value: path }, problem };
  }
  // The wildcard of the GCE and AWS controllers.
  if (path.endsWith("/*")) return { match: { type: "Prefix", value: path.slice(0, -1) } };
  return { match: pathType === "Prefix" || flavor === "lenj" ? { type: "Prefix", value: path } : startingWith(path) };
}
