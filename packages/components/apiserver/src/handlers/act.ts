// POSTs that store nothing under their own name: actions on an object, and questions that are answered at once.

import { type KubernetesObject, metadataOf, newMethodNotSupported, wipeSystemMetadata } from "@lenj/apimachinery";
import { checkKeyName } from "../registry/preconditions.js";
import { admitWrite } from "./admit.js";
import { adoptNamespace } from "./body.js";
import { type Call, groupResourceOf, type WriteOptions } from "./call.js";
import { writeOptionsDocument } from "./create.js";
import type { HandlerContext } from "./handler-context.js";

/** Endpoints whose body may name the UID of the object that it means. */
const keepsSystemMetadata: ReadonlySet<string> = new Set(["/pods/binding", "/serviceaccounts/token"]);

/** Admits the body and does what it asks for. Returns the document to answer with, code 201. Throws StatusError. */
export async function actOn(context: HandlerContext, call: Call, body: KubernetesObject, options: WriteOptions): Promise<object> {
  const { declaration, subresource } = call.endpoint;
  const key = `${declaration.gvk.group}/${declaration.plural}${subresource === undefined ? "" : `/${subresource.name}`}`;
  const action = context.actions.get(key);
  const review = context.reviews.get(key);
  if (action === undefined && review === undefined) throw newMethodNotSupported(groupResourceOf(call), "create");
  const { dryRun } = options;
  if (!keepsSystemMetadata.has(key)) wipeSystemMetadata(metadataOf(body));
  adoptNamespace(body, call);
  const admitted = await admitWrite(context, call, {
    operation: "CREATE",
    object: body,
    oldObject: undefined,
    dryRun,
    options: writeOptionsDocument("CreateOptions", options),
    track: () => context.managedFields.onCreate(body, { call, options }),
  });
  if (action !== undefined)
    return action(context, call, { body, dryRun, dryRunValues: options.given?.dryRun, validate: admitted.validate });
  checkKeyName(call);
  let validated: Promise<void> | undefined;
  const validate = (object: KubernetesObject): Promise<void> => (validated ??= admitted.validate(object));
  const { user, namespace, name, signal } = call;
  const answer =
    (await review?.({ user, namespace, name, object: body, dryRun, signal, validate, audit: call.audit, warnings: call.warnings })) ?? {};
  // A review has no effect but its answer.
  await validate(body);
  return answer;
}
