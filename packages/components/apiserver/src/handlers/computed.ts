// Resources that are not stored but made when somebody asks.
import { newMethodNotSupported, newNotFound } from "@lenj/apimachinery";
import { CachedObject } from "../core/cached-object.js";
import type { ListOptions, ListResult } from "../core/list-options.js";
import { type Call, groupResourceOf } from "./call.js";
import type { ComputedSource, HandlerContext } from "./handler-context.js";
import { selectionOf } from "./selection.js";

export async function getComputed(context: HandlerContext, call: Call): Promise<CachedObject> {
  const { namespace, name, signal } = call;
  const [found] = await sourceOf(context, call, "get")({ namespace, name }, signal);
  if (found === undefined) throw newNotFound(groupResourceOf(call), name);
  return new CachedObject(keyOf(namespace, name), 0, found);
}

export async function listComputed(context: HandlerContext, call: Call, options: ListOptions): Promise<ListResult> {
  const { exactKey, keyPrefix, matches } = selectionOf(call, options, { keyOf });
  const name = exactKey?.slice(exactKey.lastIndexOf("/") + 1) ?? "";
  const found = await sourceOf(context, call, "list")({ namespace: keyPrefix.slice(0, -1), name }, call.signal);
  const states = found
    .filter((object) => matches?.(object) ?? true)
    .map((object) => new CachedObject(keyOf(object.metadata?.namespace ?? "", object.metadata?.name ?? ""), 0, object));
  return { states, revision: 0, continue: "", remainingItemCount: undefined };
}

function sourceOf(context: HandlerContext, call: Call, verb: string): ComputedSource {
  const { group, resource } = groupResourceOf(call);
  const source = context.computed.get(`${group}/${resource}`);
  if (source === undefined) throw newMethodNotSupported(groupResourceOf(call), verb);
  return source;
}

function keyOf(namespace: string, name: string): string {
  return namespace === "" ? name : `${namespace}/${name}`;
}
