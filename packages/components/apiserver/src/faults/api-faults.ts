// The API faults of @lenj/faults, as interceptors. They exist only in this process's memory.
import { newConflict, newExpired, newForbidden, newInternalError, newServiceUnavailable, newTimeout } from "@lenj/apimachinery";
import { type ApiFault, type ApiFaultRule, defaultVerbs, itemsOf, serviceAccountUser } from "@lenj/faults";
import type { RequestInfo } from "../core/request-info.js";
import type { WatchItem } from "../core/watch-cache.js";
import type { HandlerContext } from "../handlers/handler-context.js";
import { Overloaded } from "../request/flow-control.js";
import type { InterceptedRequest, InterceptedWatch, Interceptor } from "../request/interception.js";

/** client-go treats a watch that ends within a second as failed, and relists instead of resuming. */
const brokenWatchLifetimeMs = 2_000;
const reason = "injected fault";

interface Counter {
  hits: number;
}

export class ApiFaults {
  readonly #active = new Map<string, { readonly rule: ApiFaultRule; readonly undo: Set<() => void>; readonly counter: Counter }>();

  constructor(readonly context: Pick<HandlerContext, "clock" | "random" | "interceptors" | "resources">) {}

  /** Stale reads come from the store's history, so that must not be compacted meanwhile. */
  get needsHistory(): boolean {
    return [...this.#active.values()].some(({ rule }) => rule.revision !== undefined);
  }

  /** Replaces all faults. New ones begin before old ones end, so a stalled watch that now expires delivers nothing in between. */
  set(rules: readonly ApiFaultRule[]): void {
    const wanted = new Map(rules.map((rule) => [JSON.stringify(rule), rule]));
    for (const [key, rule] of wanted) {
      if (this.#active.has(key)) continue;
      const undo = new Set<() => void>();
      const counter = { hits: 0 };
      undo.add(this.context.interceptors.add(this.#interceptorOf(rule, undo, counter)));
      this.#active.set(key, { rule, undo, counter });
    }
    for (const [key, { undo }] of this.#active) {
      if (wanted.has(key)) continue;
      this.#active.delete(key);
      for (const step of undo) step();
    }
  }

  /** The requests and watches that an active rule has affected. */
  hitsOf(rule: ApiFaultRule): number {
    return this.#active.get(JSON.stringify(rule))?.counter.hits ?? 0;
  }

  /** Why the fault would have no effect on this server. */
  problemOf({ resources }: ApiFault): string | undefined {
    const served = this.context
      .resources()
      .all.flatMap(({ declaration: { gvk, plural, subresources } }) =>
        [{ name: "" }, ...subresources].flatMap(({ name }) => namesOf({ apiGroup: gvk.group, resource: plural, subresource: name })),
      );
    const unknown = itemsOf(resources)?.find((name) => !served.includes(name));
    return unknown && `Unknown resource ${JSON.stringify(unknown)}: use a plural name, such as pods, pods/status or deployments.apps`;
  }

  #interceptorOf({ fault, revision = 0 }: ApiFaultRule, undo: Set<() => void>, counter: Counter): Interceptor {
    const selects = this.#selectorOf(fault);
    const applies = (request: InterceptedRequest): boolean => selects(request) && ++counter.hits > 0;
    const onSelected = (act: (request: InterceptedRequest) => void): Interceptor => ({
      onRequest: (request) => (applies(request) ? act(request) : undefined),
    });
    const untilCleared = (watch: InterceptedWatch, step: () => void): void => {
      undo.add(step);
      watch.ended.addEventListener("abort", () => undo.delete(step) && step());
    };
    switch (fault.type) {
      case "throttle":
      case "api-error":
        return onSelected(({ info }) => {
          throw fault.type === "throttle" ? new Overloaded(1) : errorOf(fault.code, info);
        });
      case "lost-response":
        return {
          onRequest: (request) => {
            if (!selects(request)) return;
            request.beforeResponse.push(() => {
              counter.hits++;
              return "drop";
            });
          },
        };
      case "stale-read":
        return {
          ...onSelected((request) => void (request.readRevision = Math.min(revision, request.readRevision ?? revision))),
          onWatch: (watch, isNew) => {
            if (!(isNew ? watch.request.readRevision === revision : applies(watch.request))) return;
            const release = watch.hold((item) => revisionOf(item) > revision);
            untilCleared(watch, release);
          },
        };
      case "broken-watch":
        return {
          onWatch: (watch, isNew) => {
            if (!applies(watch.request)) return;
            if (fault.mode === "stall") return untilCleared(watch, watch.hold(always));
            const end = (): void => watch.end(fault.mode === "expire" ? newExpired(`too old resource version: ${reason}`) : undefined);
            if (!isNew) return end();
            const timer = this.context.clock.after(brokenWatchLifetimeMs, end);
            untilCleared(watch, () => timer.cancel());
          },
        };
    }
  }

  #selectorOf(fault: ApiFault): (request: InterceptedRequest) => boolean {
    const username = serviceAccountUser(fault.target);
    const verbs = itemsOf("verbs" in fault ? fault.verbs : undefined) ?? defaultVerbs[fault.type];
    const resources = itemsOf(fault.resources);
    const { percent = 100 } = fault;
    return ({ user, info }) =>
      user.username === username &&
      (verbs?.includes(info.verb) ?? true) &&
      (resources?.some((name) => namesOf(info).includes(name)) ?? true) &&
      (percent === 100 || this.context.random.next() * 100 < percent);
  }
}

const always = (): boolean => true;
const revisionOf = (item: WatchItem): number => (item.type === "BOOKMARK" ? item.revision : item.state.revision);

/** A resource's name also selects its subresources. */
function namesOf({ apiGroup, resource, subresource }: Pick<RequestInfo, "apiGroup" | "resource" | "subresource">): string[] {
  const names = apiGroup === "" ? [resource] : [resource, `${resource}.${apiGroup}`];
  return subresource === "" ? names : [...names, ...names.map((name) => `${name}/${subresource}`)];
}

function errorOf(code: string | undefined, { apiGroup: group, resource, name }: RequestInfo): Error {
  if (code === "403") return newForbidden({ group, resource }, name, reason);
  if (code === "409") return newConflict({ group, resource }, name, reason);
  if (code === "503") return newServiceUnavailable(reason);
  return code === "504" ? newTimeout(reason, 0) : newInternalError(new Error(reason));
}
