import { newMethodNotSupported } from "@lenj/apimachinery";
import { bindPod } from "../registry/binding.js";
import { type BudgetWriter, evictPod } from "../registry/eviction.js";
import { endpointOf } from "../resources/served-resources.js";
import { groupResourceOf } from "./call.js";
import type { ActionHandler } from "./handler-context.js";

/** The older way to bind: POST to the collection, the pod named in the body. */
const bindByCollection: ActionHandler = (context, call, action) => {
  const pods = context.resources().preferred("", "pods");
  if (pods === undefined) throw newMethodNotSupported(groupResourceOf(call), "create");
  return bindPod(context, { ...call, name: action.body.metadata?.name ?? "", endpoint: endpointOf(pods) }, action);
};

/** By `<group>/<resource>/<subresource>`, or `<group>/<resource>` for resources that are not kept. */
export function actionHandlers(writeBudget: BudgetWriter): ReadonlyMap<string, ActionHandler> {
  return new Map([
    ["/pods/binding", bindPod],
    ["/pods/eviction", (context, call, action) => evictPod(context, call, action, writeBudget)],
    ["/bindings", bindByCollection],
  ]);
}
