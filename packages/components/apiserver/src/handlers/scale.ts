// The scale subresource: an autoscaling/v1 Scale as a view on a workload. Source: pkg/registry/apps/deployment/storage ScaleREST.
// Patches, field management and admission work on the Scale. Only its replicas, their owners and its resourceVersion reach the workload.
import {
  age,
  type ColumnDefinition,
  cloneJSON,
  column,
  defineTable,
  field,
  isJSONObject,
  type KubernetesObject,
  metadataOf,
  name,
  nameIsDNSSubdomain,
  newBadRequest,
  newConflict,
  newInternalError,
  newInvalid,
  newMethodNotSupported,
  parseAPIVersion,
  type ScalePaths,
  type TableDefinition,
  validateObjectMeta,
} from "@lenj/apimachinery";
import { ownersOfParent, ownersOfScale, type ReplicasPaths } from "@lenj/apimachinery/apply";
import type { autoscalingv1 } from "@lenj/proto/k8s";
import { preconditionText } from "../registry/preconditions.js";
import { updateStored } from "../registry/update.js";
import { findSubresource } from "../resources/served-resources.js";
import { apiVersionOf } from "./body.js";
import { type Call, groupResourceOf, kindOf, type PatchRequest, type WriteOptions } from "./call.js";
import { getObject } from "./get.js";
import type { HandlerContext } from "./handler-context.js";
import { patchingBy } from "./patch.js";
import { admitUpdate, replacementBy, type UpdateRequest } from "./update.js";

export type Scale = autoscalingv1.Scale;

const count = (label: string, description: string): ColumnDefinition => column(label, { type: "integer", description });

/** What kubectl shows of a scale. Source: pkg/printers/internalversion printScale. */
export const scaleTable: TableDefinition = defineTable<Scale & KubernetesObject>([
  name,
  [count("Desired", "Desired number of replicas."), ({ spec }) => spec?.replicas ?? 0],
  [count("Available", "Current number of replicas."), ({ status }) => status?.replicas ?? 0],
  age,
]) as TableDefinition;

/** Stands for the replicas of a custom resource that has none. Source: apiextensions-apiserver pkg/registry/customresource/etcd.go. */
const absentReplicas = -(2 ** 31);

export async function getScale(context: HandlerContext, call: Call): Promise<Scale> {
  const { object } = await getObject(context, call);
  if (lacksReplicas(call, object)) throw newInternalError(new Error(`${describeReplicas(call)} does not exist`));
  return scaleDocument(call, object);
}

export async function updateScale(context: HandlerContext, call: Call, scale: KubernetesObject, options: WriteOptions): Promise<Scale> {
  return writeScale(context, call, replacementBy(call, scale, options));
}

export async function patchScale(context: HandlerContext, call: Call, request: PatchRequest): Promise<Scale> {
  return writeScale(context, call, patchingBy(context, call, request));
}

async function writeScale(context: HandlerContext, call: Call, request: UpdateRequest): Promise<Scale> {
  const paths = replicasPaths(context, call);
  const state = await updateStored(context, call, {
    dryRun: request.options.dryRun,
    expected: request.expected,
    needsManagedFields: request.hasManagedFields === true,
    propose: async (parent, oldParent) => {
      const meta = metadataOf(parent);
      const old = scaleDocument(call, parent);
      if (lacksReplicas(call, parent)) old.spec = { replicas: absentReplicas };
      setOwners(old, ownersOfScale(meta.managedFields, paths));
      const scale = (await request.makeNext(cloneJSON(old))) as Scale & KubernetesObject;
      const admitted = await admitUpdate(context, call, { object: scale, old }, request);
      checkScale(call, scale, meta.uid);
      pathsOf(call).setReplicas(parent, scale.spec?.replicas ?? 0);
      if (scale.metadata?.resourceVersion) meta.resourceVersion = scale.metadata.resourceVersion;
      setOwners(parent, ownersOfParent(meta.managedFields, scale.metadata?.managedFields, paths));
      return { object: parent, validate: (final) => admitted.validate(scaleDocument(call, final), scaleDocument(call, oldParent)) };
    },
  });
  return scaleDocument(call, state.object);
}

function setOwners(object: KubernetesObject, entries: ReturnType<typeof ownersOfScale>): void {
  if (entries.length > 0) metadataOf(object).managedFields = entries;
  else delete metadataOf(object).managedFields;
}

function checkScale(call: Call, scale: Scale & KubernetesObject, uid: string | undefined): void {
  const replicas = scale.spec?.replicas ?? 0;
  if (call.endpoint.declaration.definition !== undefined) {
    // The custom resource's own validation does the rest.
    if (replicas === absentReplicas) throw newBadRequest(`${describeReplicas(call)} cannot be empty`);
    return;
  }
  const meta = metadataOf(scale);
  const errors = validateObjectMeta(meta, { namespaced: true, validateName: nameIsDNSSubdomain });
  if (replicas < 0) errors.push(field.invalid("spec.replicas", replicas, "must be greater than or equal to 0"));
  if (errors.length > 0) throw newInvalid(kindOf(call), call.name, errors);
  const { group, resource } = groupResourceOf(call);
  if (meta.uid && meta.uid !== uid)
    throw newConflict({ group, resource: `${resource}/scale` }, call.name, preconditionText("UID", meta.uid, uid));
}

function replicasPaths(context: HandlerContext, call: Call): ReplicasPaths {
  const { declaration, resource } = call.endpoint;
  const has = (apiVersion: string): boolean => resource.codec.hasKind({ ...parseAPIVersion(apiVersion), kind: declaration.gvk.kind });
  return {
    apiVersion: apiVersionOf(declaration.gvk),
    has,
    of: (apiVersion) => {
      const { group, version } = parseAPIVersion(apiVersion);
      const other = context.resources().find(group, version, declaration.plural)?.declaration ?? declaration;
      const scale = findSubresource(other, "scale")?.scale;
      return scale && has(apiVersion) ? replicasPathOf(scale) : undefined;
    },
  };
}

function replicasPathOf({ replicasPath = ["spec", "replicas"] }: ScalePaths): readonly string[] {
  return replicasPath;
}

function lacksReplicas(call: Call, object: KubernetesObject): boolean {
  const value = pathsOf(call).replicasPath?.reduce<unknown>((parent, step) => (isJSONObject(parent) ? parent[step] : undefined), object);
  return call.endpoint.declaration.definition !== undefined && (value === undefined || value === null);
}

function describeReplicas(call: Call): string {
  return `the spec replicas field ".${replicasPathOf(pathsOf(call)).join(".")}"`;
}

function scaleDocument(call: Call, object: KubernetesObject): Scale & KubernetesObject {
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
  } as Scale & KubernetesObject;
}

function pathsOf(call: Call): ScalePaths {
  const paths = call.endpoint.subresource?.scale;
  if (paths === undefined) throw newMethodNotSupported(groupResourceOf(call), "scale");
  return paths;
}
