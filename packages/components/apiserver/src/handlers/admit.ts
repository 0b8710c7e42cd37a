// The way that every write takes through admission: creates, updates, patches, deletions, actions on objects, connections.
//
// Stages, in upstream's order:
//   track      who owns which field, before plugins add theirs
//   mutate     plugins may change the object; once more when one asks for it
//   settle     defaults for what they added
//   (the caller: allocations, the kind's own rules)
//   validate   plugins judge the final object
// A1. What a plugin changes belongs to nobody until the next write: ownership is settled before `mutate`.
// A2. A dry run takes the same way; only the store does not hear of it.
// Source: k8s.io/apiserver pkg/endpoints/handlers/{create,update,patch,delete,rest}.go, pkg/admission/plugin/webhook/reinvocation.go.
import type { GroupVersionKind, KubernetesObject } from "@lenj/apimachinery";
import { replaceContent } from "@lenj/apimachinery";
import type { AdmissionAttributes, AdmissionOperation, MutatingAttributes } from "../admission/ports.js";
import type { Call } from "./call.js";
import type { HandlerContext } from "./handler-context.js";
import { guardManagedFields } from "./managed-fields.js";
import { dropRepeatedOwners } from "./owner-references.js";

export interface WriteSubject {
  readonly operation: AdmissionOperation;
  readonly object: KubernetesObject | undefined;
  readonly oldObject: KubernetesObject | undefined;
  readonly dryRun: boolean;
  readonly options?: Readonly<Record<string, unknown>>;
  /** Kind of `object` where it is not the endpoint's own. */
  readonly kind?: GroupVersionKind;
  /** First stage, for objects that are kept. */
  readonly track?: (object: KubernetesObject) => Promise<void>;
}

export interface AdmittedWrite {
  /** Last stage. `object` is what will be stored; default: the one that was admitted. Throws StatusError for a rejection. */
  validate(object?: KubernetesObject): Promise<void>;
}

/** Runs the stages up to `settle`; `subject.object` changes in place. Throws StatusError for a rejection. */
export async function admitWrite(context: HandlerContext, call: Call, subject: WriteSubject): Promise<AdmittedWrite> {
  const { object, track } = subject;
  if (object !== undefined) await context.slicer.stage(object, () => track?.(object));
  const owners = object?.metadata?.managedFields;
  await mutate(context, call, subject);
  if (object !== undefined) guardManagedFields(object, owners, call.warnings);
  if (object !== undefined && track !== undefined) {
    dropRepeatedOwners(object, call.warnings, "after admission");
    call.endpoint.declaration.defaults(object);
  }
  return { validate: (final = object) => context.admission.validate(attributesOf(call, { ...subject, object: final })) };
}

async function mutate(context: HandlerContext, call: Call, subject: WriteSubject): Promise<void> {
  let isWantedAgain = false;
  const attributes: MutatingAttributes = {
    ...attributesOf(call, subject),
    isReinvocation: false,
    requestReinvocation: () => {
      isWantedAgain = true;
    },
    replaceObject: (next) => {
      if (subject.object === undefined) return;
      const { object } = call.endpoint.resource.codec.normalize(next as KubernetesObject, subject.kind ?? kindOf(call));
      replaceContent(subject.object, object);
    },
  };
  await context.admission.admit(attributes);
  if (isWantedAgain) await context.admission.admit({ ...attributes, isReinvocation: true });
}

function attributesOf(call: Call, subject: WriteSubject): AdmissionAttributes {
  const { declaration, subresource } = call.endpoint;
  const { group, version } = declaration.gvk;
  const name = call.name !== "" ? call.name : (subject.object?.metadata?.name ?? "");
  const isNamespace = group === "" && declaration.plural === "namespaces";
  return {
    operation: subject.operation,
    kind: subject.kind ?? kindOf(call),
    resource: { group, version, resource: declaration.plural },
    subresource: subresource?.name ?? "",
    namespace: isNamespace ? name : call.namespace,
    name,
    nameOfRequest: call.name,
    verbOfRequest: call.verb,
    object: subject.object,
    oldObject: subject.oldObject,
    dryRun: subject.dryRun,
    user: call.user,
    options: subject.options ?? {},
    signal: call.signal,
    addWarning: (text) => call.warnings.add(text),
    addAuditAnnotation: (key, value) => call.audit.annotate(key, value),
  };
}

function kindOf({ endpoint: { declaration, subresource } }: Call): GroupVersionKind {
  return subresource?.gvk ?? declaration.gvk;
}
