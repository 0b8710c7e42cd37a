// Writes of the api-server itself, through the same handlers as everyone's.

import { cloneJSON, type KubernetesObject, newNotFound } from "@lenj/apimachinery";
import { allowListeners } from "@lenj/base/listeners";
import { unaudited } from "../audit/notes.js";
import type { GroupResource, KubeObject, ObjectWriter, UserInfo } from "../auth/ports.js";
import { emptyListOptions } from "../core/list-options.js";
import { Warnings } from "../core/warnings.js";
import { deleteEach, deleteStored } from "../registry/delete.js";
import { type Endpoint, endpointOf, findSubresource, type ServedResource } from "../resources/served-resources.js";
import type { Call } from "./call.js";
import { createObject } from "./create.js";
import { deleteObject } from "./delete.js";
import type { HandlerContext } from "./handler-context.js";
import { listObjects } from "./list.js";
import { replaceObject } from "./update.js";

const self: UserInfo = { username: "system:apiserver", groups: ["system:authenticated", "system:masters"] };
const options = { dryRun: false, fieldManager: "kube-apiserver", fieldValidation: "Ignore" } as const;
const neverAborted = new AbortController().signal;
// One listener for each write that is under way is no leak.
allowListeners(neverAborted);

export class DirectWriter implements ObjectWriter {
  readonly #context: HandlerContext;

  constructor(context: HandlerContext) {
    this.#context = context;
  }

  async create<T extends KubeObject>(resource: GroupResource, namespace: string | undefined, object: T, signal?: AbortSignal): Promise<T> {
    const call = this.#call(resource, { namespace, name: "", signal });
    const state = await createObject(this.#context, call, this.#normal(call, object), options);
    return cloneJSON(state.object) as T;
  }

  /** `subresource` is one that writes the object, such as status. */
  async update<T extends KubeObject>(
    resource: GroupResource,
    namespace: string | undefined,
    object: T,
    signal?: AbortSignal,
    subresource = "",
  ): Promise<T> {
    const call = this.#call(resource, { namespace, name: object.metadata?.name ?? "", signal, subresource });
    const { slicer } = this.#context;
    const { state } = await replaceObject(this.#context, call, await slicer.stage(object, () => this.#normal(call, object)), options);
    return slicer.stage(object, () => cloneJSON(state.object) as T);
  }

  async delete(resource: GroupResource, namespace: string | undefined, name: string, signal?: AbortSignal): Promise<void> {
    await deleteObject(this.#context, this.#call(resource, { namespace, name, signal }), {});
  }

  /** As a consequence of another object's deletion: upstream makes no request for it, so admission does not see it. */
  async deleteAlong(resource: GroupResource, namespace: string, name: string): Promise<void> {
    await deleteStored(this.#context, this.#call(resource, { namespace, name, signal: undefined }), { options: {} });
  }

  /** All objects in all namespaces, without admission like `deleteAlong`; those with finalizers are left to end. */
  async deleteAll(resource: ServedResource, signal?: AbortSignal): Promise<void> {
    const call = callTo(endpointOf(resource), { signal });
    await deleteEach(this.#context, call, (await listObjects(this.#context, call, emptyListOptions)).states, { options: {} });
  }

  #normal(call: Call, object: KubeObject): KubernetesObject {
    return call.endpoint.resource.codec.normalize(cloneJSON(object) as KubernetesObject, call.endpoint.declaration.gvk).object;
  }

  #call(
    resource: GroupResource,
    about: { namespace: string | undefined; name: string; signal: AbortSignal | undefined; subresource?: string },
  ): Call {
    const served = this.#context.resources().preferred(resource.group, resource.resource);
    if (served === undefined) throw newNotFound(resource, about.name);
    return callTo(endpointOf(served, findSubresource(served.declaration, about.subresource ?? "")), about);
  }
}

function callTo(
  endpoint: Endpoint,
  {
    namespace = "",
    name = "",
    signal = neverAborted,
  }: { readonly [Part in "namespace" | "name"]?: string | undefined } & { readonly signal: AbortSignal | undefined },
): Call {
  return {
    endpoint,
    namespace,
    name,
    user: self,
    userAgent: "lenj-apiserver",
    auditID: "",
    signal,
    warnings: new Warnings(),
    audit: unaudited,
  };
}
