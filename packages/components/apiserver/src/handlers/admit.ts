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
// A3. Admission sees the endpoint and the kind that the client addressed, whatever is written for it (see RegistryContext).
// Source: k8s.io/apiserver pkg/endpoints/handlers/{create,update,patch,delete,rest}.go, pkg/admission/plugin/webhook/reinvocation.go.
import type { KubernetesObject } from "@lenj/apimachinery";
import { replaceContent, semanticEqual } from "@lenj/apimachinery";
import type { AdmissionAttributes, AdmissionOperation, MutatingAttributes } from "../admission/ports.js";
import { type Call, kindOf, speaksOwnKind } from "./call.js";
import type { Check, HandlerContext } from "./handler-context.js";
import { guardManagedFields } from "./managed-fields.js";
import { dropRepeatedOwners } from "./owner-references.js";

export interface WriteSubject {
  readonly operation: AdmissionOperation;
  readonly object: KubernetesObject | undefined;
  readonly oldObject: KubernetesObject | undefined;
  readonly dryRun: boolean;
  readonly options?: Readonly<Record<string, unknown>>;
  /** First stage. Absent for deletions and connections. */
  readonly track?: (object: KubernetesObject) => Promise<void>;
}

export interface AdmittedWrite {
  readonly check: Check;
  /** Last stage. `object` is what will be stored; the defaults are the admitted objects. Throws StatusError for a rejection. */
  readonly validate: (object?: KubernetesObject, oldObject?: KubernetesObject) => Promise<void>;
}

/** Runs the stages up to `settle`; `subject.object` changes in place. Throws StatusError for a rejection. */
export async function admitWrite(context: HandlerContext, call: Call, subject: WriteSubject): Promise<AdmittedWrite> {
  const { object, track } = subject;
  if (object !== undefined) await context.slicer.stage(object, () => track?.(object));
  const name = call.name || (object?.metadata?.name ?? "");
  const owners = object?.metadata?.managedFields;
  await mutate(context, call, subject);
  if (object !== undefined) guardManagedFields(object, owners, call.warnings);
  if (object !== undefined && track !== undefined) {
    dropRepeatedOwners(object, call.warnings, "after admission");
    if (speaksOwnKind(call)) call.endpoint.declaration.defaults(object);
  }
  return {
    check: (prepared) => context.admission.check(attributesOf(call, { ...subject, object: prepared }, name)),
    validate: (final = object, oldObject = subject.oldObject) =>
      context.admission.validate(attributesOf(call, { ...subject, object: final, oldObject }, name)),
  };
}

async function mutate(context: HandlerContext, call: Call, subject: WriteSubject): Promise<void> {
  let isWantedAgain = false;
  // In a built-in kind, upstream holds a new time in managedFields with its nanoseconds. The first patch loses them, which is a change.
  let hasFineTime = context.managedFields.hasStamped(call) && call.endpoint.resource.codec.hasProtobuf(kindOf(call));
  const attributes: MutatingAttributes = {
    ...attributesOf(call, subject),
    isReinvocation: false,
    requestReinvocation: () => {
      isWantedAgain = true;
    },
    replaceObject: (next) => {
      if (subject.object === undefined) return false;
      const { object } = call.endpoint.resource.codec.normalize(next as KubernetesObject, kindOf(call));
      const isChanged = hasFineTime || !semanticEqual(subject.object, object);
      hasFineTime = false;
      replaceContent(subject.object, object);
      return isChanged;
    },
  };
  await context.admission.admit(attributes);
  if (isWantedAgain) await context.admission.admit({ ...attributes, isReinvocation: true });
}

/** `sentName` stays the name of the request if a plugin renames the object. A generated name is known only at the end. */
function attributesOf(call: Call, subject: WriteSubject, sentName = call.name): AdmissionAttributes {
  const { declaration, subresource } = call.endpoint;
  const { group, version } = declaration.gvk;
  const name = sentName || (subject.object?.metadata?.name ?? "");
  const isNamespace = group === "" && declaration.plural === "namespaces";
  return {
    operation: subject.operation,
    kind: kindOf(call),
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
    earlierWrites: call.earlierWrites,
    addWarning: (text) => call.warnings.add(text),
    addAuditAnnotation: (...annotation) => call.audit.annotate(...annotation),
  };
}
