// What list and watch requests may ask for, and where the answer comes from.
// Source: k8s.io/apimachinery pkg/apis/meta/internalversion/validation, KEP-2340 and KEP-3157.
import {
  type FieldError,
  forbidden,
  newBadRequest,
  newInvalid,
  newPlainError,
  notSupported,
  parseFieldSelector,
  parseLabelSelector,
  queryBoolean,
} from "@lenj/apimachinery";
import type { CachedObject } from "./cached-object.js";
import { type ContinueToken, decodeContinueToken } from "./continue-token.js";

export interface ListOptions {
  readonly labelSelector: string;
  readonly fieldSelector: string;
  readonly limit: number;
  readonly continue: string;
  readonly resourceVersion: string;
  readonly resourceVersionMatch: string;
  readonly watch: boolean;
  readonly allowWatchBookmarks: boolean;
  readonly sendInitialEvents: boolean | undefined;
  readonly timeoutSeconds: number | undefined;
}

export const emptyListOptions: ListOptions = {
  labelSelector: "",
  fieldSelector: "",
  limit: 0,
  continue: "",
  resourceVersion: "",
  resourceVersionMatch: "",
  watch: false,
  allowWatchBookmarks: false,
  sendInitialEvents: undefined,
  timeoutSeconds: undefined,
};

export function parseListOptions(query: URLSearchParams): ListOptions {
  return {
    labelSelector: query.get("labelSelector") ?? "",
    fieldSelector: query.get("fieldSelector") ?? "",
    limit: parseInteger(query.get("limit")) ?? 0,
    continue: query.get("continue") ?? "",
    resourceVersion: query.get("resourceVersion") ?? "",
    resourceVersionMatch: query.get("resourceVersionMatch") ?? "",
    watch: queryBoolean(query, "watch") ?? false,
    allowWatchBookmarks: queryBoolean(query, "allowWatchBookmarks") ?? false,
    sendInitialEvents: queryBoolean(query, "sendInitialEvents"),
    timeoutSeconds: parseInteger(query.get("timeoutSeconds")),
  };
}

/** An int64 of a query. Throws StatusError BadRequest. */
export function parseInteger(text: string | null): number | undefined {
  if (text === null) return undefined;
  if (!/^[+-]?\d+$/.test(text)) throw newBadRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: invalid syntax`);
  if (BigInt.asIntN(64, BigInt(text)) !== BigInt(text))
    throw newBadRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: value out of range`);
  // The nearest double to the largest int64 is beyond it.
  return Math.min(Number(text), 2 ** 63 - 1024);
}

/** Throws StatusError Invalid in upstream's words. */
export function validateListOptions(options: ListOptions, hasWatchList = true): void {
  const errors = options.watch ? watchErrors(options, hasWatchList) : listErrors(options);
  if (errors.length === 0) return;
  parseSelectors(options); // Their errors come first.
  throw newInvalid({ group: "meta.k8s.io", kind: "ListOptions" }, "", errors);
}

/** Throws StatusError BadRequest. */
export function parseSelectors({ labelSelector, fieldSelector }: Pick<ListOptions, "labelSelector" | "fieldSelector">): {
  labels: ReturnType<typeof parseLabelSelector> | undefined;
  terms: ReturnType<typeof parseFieldSelector>;
} {
  try {
    return {
      labels: labelSelector === "" ? undefined : parseLabelSelector(labelSelector),
      terms: fieldSelector === "" ? [] : parseFieldSelector(fieldSelector),
    };
  } catch (error) {
    throw newBadRequest((error as Error).message);
  }
}

const matchWithContinue = "resourceVersionMatch is forbidden when continue is provided";

function listErrors(options: ListOptions): FieldError[] {
  const { resourceVersionMatch: match } = options;
  const errors: FieldError[] = [];
  const initial =
    options.sendInitialEvents === undefined ? [] : [forbidden("sendInitialEvents", "sendInitialEvents is forbidden for list")];
  if (match === "") return initial;
  if (options.resourceVersion === "")
    errors.push(forbidden("resourceVersionMatch", "resourceVersionMatch is forbidden unless resourceVersion is provided"));
  if (options.continue !== "") errors.push(forbidden("resourceVersionMatch", matchWithContinue));
  if (match !== "Exact" && match !== "NotOlderThan")
    errors.push(notSupported("resourceVersionMatch", match, ["Exact", "NotOlderThan", ""]));
  if (match === "Exact" && options.resourceVersion === "0") {
    errors.push(forbidden("resourceVersionMatch", 'resourceVersionMatch "exact" is forbidden for resourceVersion "0"'));
  }
  return [...errors, ...initial];
}

function watchErrors(options: ListOptions, hasWatchList: boolean): FieldError[] {
  const { resourceVersionMatch: match, sendInitialEvents } = options;
  const errors: FieldError[] = [];
  const refuse = (why: string): void => void errors.push(forbidden("resourceVersionMatch", why));
  if (sendInitialEvents !== undefined && match !== "NotOlderThan")
    refuse("sendInitialEvents requires setting resourceVersionMatch to NotOlderThan");
  if (sendInitialEvents !== undefined && !hasWatchList)
    errors.push(forbidden("sendInitialEvents", "sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled"));
  // A watch from the beginning has NotOlderThan by default.
  const isDefaulted = hasWatchList && sendInitialEvents === undefined && /^0?$/.test(options.resourceVersion);
  if (match === "" && isDefaulted && options.continue !== "") refuse(matchWithContinue);
  if (match === "") return errors;
  if (sendInitialEvents === undefined) refuse("resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided");
  if (match !== "NotOlderThan") errors.push(notSupported("resourceVersionMatch", match, ["NotOlderThan"]));
  if (options.continue !== "") refuse(matchWithContinue);
  return errors;
}

/** Where a list comes from. */
export type ListPlan =
  /** The caches once they have everything up to now. */
  | { readonly from: "cache"; readonly freshness: "consistent" }
  /** The caches as they are, or once they have `revision`. */
  | { readonly from: "cache"; readonly freshness: "atLeast"; readonly revision: number }
  /** The store at one revision of the past. */
  | { readonly from: "store"; readonly revision: number; readonly token: ContinueToken | undefined }
  /** The rest of a list whose revision is gone, at the newest state. */
  | { readonly from: "cache"; readonly freshness: "consistent"; readonly token: ContinueToken };

export function planList(options: ListOptions): ListPlan {
  if (options.continue !== "") {
    let token: ContinueToken;
    try {
      token = decodeContinueToken(options.continue);
    } catch (error) {
      throw newBadRequest(`invalid continue token: ${(error as Error).message}`);
    }
    if (options.resourceVersion !== "" && options.resourceVersion !== "0") {
      throw newBadRequest("specifying resource version is not allowed when using continue");
    }
    if (token.revision < 0) return { from: "cache", freshness: "consistent", token };
    return { from: "store", revision: token.revision, token };
  }
  if (options.resourceVersion === "") return { from: "cache", freshness: "consistent" };
  const revision = requireListRevision(options.resourceVersion);
  // A page of a version is exact unless the client says otherwise, as it was before resourceVersionMatch existed.
  const isLegacyExact = options.resourceVersionMatch === "" && options.limit > 0 && revision > 0;
  if (options.resourceVersionMatch === "Exact" || isLegacyExact) return { from: "store", revision, token: undefined };
  return { from: "cache", freshness: "atLeast", revision };
}

/** Throws what `refuse` makes when `text` is no resourceVersion. Upstream has a status for that only in a list. */
export function requireRevision(text: string, refuse: (why: string) => Error = newPlainError): number {
  if (/^\d{1,19}$/.test(text)) return Number(text);
  throw refuse(
    `resourceVersion: Invalid value: ${JSON.stringify(text)}: strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`,
  );
}

export const requireListRevision = (text: string): number =>
  requireRevision(text, (why) => newBadRequest(`invalid resource version: ${why}`));

export interface ListResult {
  readonly states: readonly CachedObject[];
  readonly revision: number;
  /** "" on the last page. */
  readonly continue: string;
  readonly remainingItemCount: number | undefined;
}
