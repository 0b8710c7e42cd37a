// The scale subresource: an autoscaling/v1 Scale as a view on a workload. Source: pkg/registry/apps/deployment/storage ScaleREST.
import {
  age,
  applyJSONPatch,
  applyMergePatch,
  applyStrategicMergePatch,
  type ColumnDefinition,
  column,
  defineTable,
  field,
  isJSONObject,
  type JSONObject,
  type KubernetesObject,
  metadataOf,
  name,
  newBadRequest,
  newInvalid,
  newMethodNotSupported,
  PatchError,
  patchErrorToStatus,
  type ScalePaths,
  type TableDefinition,
} from "@lenj/apimachinery";
import type { autoscalingv1 } from "@lenj/proto/k8s";
import type { CachedObject } from "../core/cached-object.js";
import { appliedObject, checkedConfig } from "./apply.js";
import { apiVersionOf, checkName, normalizePatched } from "./body.js";
import type { PatchRequest } from "./call.js";
import { type Call, groupResourceOf, type WriteOptions } from "./call.js";
import { getObject } from "./get.js";
import type { HandlerContext } from "./handler-context.js";
import { updateObject } from "./update.js";

export type Scale = autoscalingv1.Scale;

const count = (label: string, description: string): ColumnDefinition => column(label, { type: "integer", description });

/** What kubectl shows of a scale. Source: pkg/printers/internalversion printScale. */
export const scaleTable: TableDefinition = defineTable<Scale & KubernetesObject>([
  name,
  [count("Desired", "Desired number of replicas."), ({ spec }) => spec?.replicas ?? 0],
  [count("Available", "Current number of replicas."), ({ status }) => status?.replicas ?? 0],
  age,
]) as TableDefinition;

export async function getScale(context: HandlerContext, call: Call): Promise<Scale> {
  return scaleOf(call, await getObject(context, call));
}

export async function updateScale(context: HandlerContext, call: Call, scale: KubernetesObject, options: WriteOptions): Promise<Scale> {
  checkName(scale, call);
  return writeScale(context, call, { options, next: () => scale as Scale });
}

export async function patchScale(context: HandlerContext, call: Call, request: PatchRequest): Promise<Scale> {
  if (request.type === "apply") return applyScale(context, call, request);
  return writeScale(context, call, {
    options: request.options,
    next: (current) => {
      const patched = applyTo(context, current as unknown as JSONObject, request);
      return normalizePatched(call, patched, { kind: scaleKind, patchText: request.text, codec: context.codec }, request.options) as Scale;
    },
  });
}

/** The number of replicas applied as part of the workload, which knows its owner by the name of this endpoint. */
async function applyScale(context: HandlerContext, call: Call, request: PatchRequest): Promise<Scale> {
  const { metadata, spec } = checkedConfig(request, scaleKind) as Scale;
  const { gvk } = call.endpoint.declaration;
  const config: KubernetesObject & { spec?: object } = { apiVersion: apiVersionOf(gvk), kind: gvk.kind, ...(metadata && { metadata }) };
  if (spec?.replicas !== undefined) {
    // A custom resource's own field may be wider than a Scale's.
    const subject = { kind: scaleKind, patchText: request.text, codec: context.codec };
    normalizePatched(call, { spec: { replicas: spec.replicas } } as KubernetesObject, subject, request.options);
    checkReplicas(call, spec.replicas);
    config.spec = {};
    pathsOf(call).setReplicas(config, spec.replicas);
  }
  const { state } = await updateObject(context, call, {
    options: request.options,
    strategy: call.endpoint.declaration.strategy,
    hasManagedFields: true,
    makeNext: (live) => appliedObject(context, call, { live, config, request }),
  });
  return scaleOf(call, state);
}

function checkReplicas(call: Call, replicas: number): void {
  if (replicas < 0)
    throw newInvalid(scaleKind, call.name, [field.invalid("spec.replicas", replicas, "must be greater than or equal to 0")]);
}

const scaleKind = { group: "autoscaling", version: "v1", kind: "Scale" } as const;

interface ScaleWrite {
  readonly options: WriteOptions;
  readonly next: (current: Scale) => Scale;
}

async function writeScale(context: HandlerContext, call: Call, write: ScaleWrite): Promise<Scale> {
  const { declaration } = call.endpoint;
  const { state } = await updateObject(context, call, {
    options: write.options,
    // The workload's own rules guard the write: a scale may change nothing but the number.
    strategy: declaration.strategy,
    makeNext: (old) => {
      const scale = write.next(scaleDocument(call, old));
      const replicas = scale.spec?.replicas ?? 0;
      checkReplicas(call, replicas);
      pathsOf(call).setReplicas(old, replicas);
      const meta = metadataOf(old);
      if (scale.metadata?.resourceVersion) meta.resourceVersion = scale.metadata.resourceVersion;
      if (scale.metadata?.uid) meta.uid = scale.metadata.uid;
      return old;
    },
  });
  return scaleOf(call, state);
}

function applyTo(context: HandlerContext, scale: JSONObject, request: PatchRequest): KubernetesObject {
  try {
    if (request.type === "json") return applyJSONPatch(scale, request.patch) as KubernetesObject;
    if (!isJSONObject(request.patch)) throw newBadRequest("the patch is not an object");
    const schema = context.codec.patchSchema(scaleKind);
    if (request.type === "merge" || schema === undefined) return applyMergePatch(scale, request.patch) as KubernetesObject;
    return applyStrategicMergePatch(scale, request.patch, schema) as KubernetesObject;
  } catch (error) {
    if (error instanceof PatchError) throw patchErrorToStatus(error);
    throw error;
  }
}

function scaleOf(call: Call, state: CachedObject): Scale {
  return scaleDocument(call, state.object);
}

function scaleDocument(call: Call, object: KubernetesObject): Scale {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata ?? {};
  const paths = pathsOf(call);
  const selector = paths.selector(object);
  const replicas = paths.replicas(object);
  return {
    kind: "Scale",
    apiVersion: "autoscaling/v1",
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: replicas === 0 ? {} : { replicas },
    status: { replicas: paths.statusReplicas(object), ...(selector !== "" && { selector }) },
  } as Scale;
}

function pathsOf(call: Call): ScalePaths {
  const paths = call.endpoint.subresource?.scale;
  if (paths === undefined) throw newMethodNotSupported(groupResourceOf(call), "scale");
  return paths;
}
