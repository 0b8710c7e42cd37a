// Failed preconditions in upstream's words.
import { nameIsPathSegment, newBadRequest, newConflict, newPlainError, type StatusError } from "@lenj/apimachinery";
import { type Call, groupResourceOf } from "../handlers/call.js";
import { storeOf } from "../resources/served-resources.js";

export function preconditionText(part: "UID" | "ResourceVersion", wanted: string, present = ""): string {
  return `Precondition failed: ${part} in precondition: ${wanted}, ${part} in object meta: ${present}`;
}

/** A precondition that upstream checks in its storage layer. Source: k8s.io/apiserver pkg/storage/interfaces.go Preconditions.Check. */
export function newStoragePreconditionFailed(call: Call, text: string, dryRun = false): StatusError {
  const store = storeOf(call.endpoint.resource);
  // A dry run checks above the layer that knows the root.
  const key = (dryRun ? `/${call.endpoint.declaration.storage?.prefix}/` : store.keyPrefix) + store.keyOf(call.namespace, call.name);
  const why = `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ${text}`;
  return newConflict(groupResourceOf(call), call.name, why);
}

/** Upstream finds a bad name only when it makes the key, so the errors of the options and the body come first. */
export function checkKeyName({ name }: Pick<Call, "name">): void {
  const problems = nameIsPathSegment(name, false);
  if (problems.length > 0) throw newBadRequest(`Name parameter invalid: ${JSON.stringify(name)}: ${problems.join(";")}`);
}

/** For the resourceVersion of an update. Upstream has no status for one that is not a number. */
export function checkIsRevision(text = ""): void {
  if (!/^\d*$/.test(text)) throw newPlainError(`strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`);
}
