// POSTs that store nothing under their own name: actions on an object, and questions that are answered at once.
import { type KubernetesObject, newMethodNotSupported } from "@lenj/apimachinery";
import { admitWrite } from "./admit.js";
import { type Call, groupResourceOf, type WriteOptions } from "./call.js";
import { writeOptionsDocument } from "./create.js";
import type { HandlerContext } from "./handler-context.js";

/** Admits the body and does what it asks for. Returns the document to answer with, code 201. Throws StatusError. */
export async function actOn(context: HandlerContext, call: Call, body: KubernetesObject, options: WriteOptions): Promise<object> {
  const { declaration, subresource } = call.endpoint;
  const key = `${declaration.gvk.group}/${declaration.plural}${subresource === undefined ? "" : `/${subresource.name}`}`;
  const action = context.actions.get(key);
  const review = context.reviews.get(key);
  if (action === undefined && review === undefined) throw newMethodNotSupported(groupResourceOf(call), "create");
  const { dryRun } = options;
  const admitted = await admitWrite(context, call, {
    operation: "CREATE",
    object: body,
    oldObject: undefined,
    dryRun,
    options: writeOptionsDocument("CreateOptions", options),
  });
  await admitted.validate();
  if (action !== undefined) return action(context, call, body, options);
  const { user, namespace, name, signal } = call;
  const answer = (await review?.({ user, namespace, name, object: body, dryRun, signal })) ?? {};
  // An answer that repeats the question also shows who asked it.
  if ((answer as { spec?: unknown }).spec !== (body as { spec?: unknown }).spec || !("spec" in body)) return answer;
  await context.managedFields.onCreate(body, { call, options });
  return { ...answer, metadata: { ...body.metadata, ...(declaration.scope === "Namespaced" && { namespace }) } };
}
