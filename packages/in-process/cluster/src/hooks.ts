// A test's hooks, as interceptors of the api-server.

import { newGenericServerResponse } from "@lenj/apimachinery";
import type { InterceptedRequest, Interceptor } from "@lenj/apiserver/assembly";
import { whenAborted } from "@lenj/base";
import { serviceAccountUser } from "@lenj/faults";
import type { Hook, HookedRequest, RequestFilter, RequestHandler } from "./hook-types.js";

type Install = (interceptor: Interceptor) => () => void;

const filterKeys = ["user", "verb", "group", "resource", "namespace", "name"] as const;
const verbs = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];

/** `onFailure` gets what the handler throws: an assertion must fail the test, and not only the request. */
export function interceptRequests(
  install: Install,
  selection: Selection,
  handler: RequestHandler,
  onFailure: (error: Error) => void,
): Hook {
  const codeOf = async (request: HookedRequest): Promise<number | void> => {
    try {
      return await handler(request);
    } catch (error) {
      onFailure(error as Error);
      throw error;
    }
  };
  const onRequest = async (intercepted: InterceptedRequest): Promise<void> => {
    const request = selection.take(intercepted);
    if (request === undefined) return;
    const { signal } = intercepted;
    const aborted = whenAborted(signal);
    const code = await Promise.race([codeOf(request), aborted]);
    signal.throwIfAborted();
    if (typeof code !== "number" || code < 400 || code > 599) return;
    const { verb, name } = request;
    const details = { serverMessage: "rejected by a hook", retryAfterSeconds: code === 429 ? 1 : 0, unexpected: false };
    throw newGenericServerResponse({ code, verb, resource: request, name, ...details });
  };
  return { requests: selection.requests, remove: install({ onRequest }) };
}

export function dropResponses(install: Install, selection: Selection): Hook {
  const onRequest = (request: InterceptedRequest): void =>
    void request.beforeResponse.push((code) => (code < 300 && selection.take(request) ? "drop" : "send"));
  return { requests: selection.requests, remove: install({ onRequest }) };
}

export function holdWatches(install: Install, selection: Selection): Hook {
  const releases: (() => void)[] = [];
  const uninstall = install({ onWatch: (watch) => void (selection.take(watch.request) && releases.push(watch.hold(() => true))) });
  const remove = (): void => {
    uninstall();
    for (const release of releases.splice(0)) release();
  };
  return { requests: selection.requests, remove };
}

/** The first `times` requests that match a filter. */
export class Selection {
  readonly requests: HookedRequest[] = [];
  readonly #filter: RequestFilter;

  constructor(
    filter: RequestFilter,
    readonly times = Number.POSITIVE_INFINITY,
  ) {
    const { user, verb } = filter;
    const unknown = Object.keys(filter).find((key) => !filterKeys.some((known) => known === key));
    if (unknown !== undefined) throw new Error(`Unknown field "${unknown}" in a request filter: use ${filterKeys.join(", ")}`);
    if (verb !== undefined && !verbs.includes(verb)) throw new Error(`Unknown verb "${verb}" in a request filter: use ${verbs.join(", ")}`);
    this.#filter = user?.startsWith("serviceaccount/") ? { ...filter, user: serviceAccountUser(user) } : filter;
  }

  take({ info, user }: InterceptedRequest): HookedRequest | undefined {
    const { verb, apiGroup: group, namespace, name } = info;
    const resource = info.subresource === "" ? info.resource : `${info.resource}/${info.subresource}`;
    const request = { user: user.username, verb, group, resource, namespace, name };
    if (this.requests.length >= this.times || filterKeys.some((key) => (this.#filter[key] ?? request[key]) !== request[key]))
      return undefined;
    this.requests.push(request);
    return request;
  }
}
