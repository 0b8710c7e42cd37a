import { newMethodNotSupported } from "@lenj/apimachinery";
import { endpointOf } from "../resources/served-resources.js";
import { bindPod } from "./binding.js";
import { groupResourceOf } from "./call.js";
import { evictPod } from "./eviction.js";
import type { ActionHandler } from "./handler-context.js";

/** The older way to bind: POST to the collection, the pod named in the body. */
const bindByCollection: ActionHandler = (context, call, body, options) => {
  const pods = context.resources().preferred("", "pods");
  if (pods === undefined) throw newMethodNotSupported(groupResourceOf(call), "create");
  return bindPod(context, { ...call, name: body.metadata?.name ?? "", endpoint: endpointOf(pods) }, body, options);
};

/** By `<group>/<resource>/<subresource>`, or `<group>/<resource>` for resources that are not kept. */
export const actionHandlers: ReadonlyMap<string, ActionHandler> = new Map([
  ["/pods/binding", bindPod],
  ["/pods/eviction", evictPod],
  ["/bindings", bindByCollection],
]);
