// The URL's fragment, `#/VIEW?name=value`, as a signal. Navigation keeps the parameters that it does not name.
import { computed, signal } from "@preact/signals";
import { compileFilter } from "../../model/search.js";

export interface Route {
  readonly view: string;
  readonly params: Readonly<Record<string, string | undefined>>;
}

function readRoute(): Route {
  const [, view = "", query = ""] = /^#(?:\/([^?]*))?\??(.*)$/.exec(location.hash) ?? [];
  return { view, params: Object.fromEntries(new URLSearchParams(query)) };
}

export const route = signal(readRoute());
addEventListener("hashchange", () => (route.value = readRoute()));

/** Empty for all namespaces. */
export const namespace = computed(() => route.value.params["ns"] ?? "");
export const search = computed(() => route.value.params["q"] ?? "");
export const filter = computed(() => compileFilter(namespace.value, search.value));

/** An undefined or empty value removes a parameter. */
export function hrefTo({ view, params }: Partial<Route>, from: Route = route.value): string {
  const entries = Object.entries({ ...from.params, ...params }).flatMap(([name, value]) => (value ? [[name, value]] : []));
  const query = new URLSearchParams(entries).toString().replaceAll("%2F", "/");
  return `#/${view ?? from.view}${query && `?${query}`}`;
}

export function navigate(change: Partial<Route>, { replace = false } = {}): void {
  history[replace ? "replaceState" : "pushState"](null, "", hrefTo(change, readRoute()));
  route.value = readRoute();
}

/** Another view, without the selection and the search of this one. */
export const hrefToView = (view: string, params: Route["params"] = {}): string =>
  hrefTo({ view, params: { q: "", object: "", tab: "", kind: "", fault: "", target: "", write: "", by: "", attempt: "", ...params } });
