// Request bodies as objects: decoding, strictness, agreement with the URL.
import {
  ensureNamespace,
  field,
  formatAPIVersion,
  formatGoValue,
  type GroupVersionKind,
  type JSONValue,
  type KubernetesObject,
  metadataOf,
  newBadRequest,
  newInvalid,
  parseAPIVersion,
} from "@lenj/apimachinery";
import { isSchemaError, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { type DecodedObject, OtherVersion, type ParsedYAML, whyOtherKind } from "../core/codec.js";
import type { BodyEncoding } from "../core/media-type.js";
import { type Call, kindOf, type PatchRequest, type WriteOptions } from "./call.js";

export interface RequestBody {
  readonly bytes: Uint8Array;
  readonly encoding: BodyEncoding;
  readonly parsed?: ParsedYAML | undefined;
}

/** Decodes a body as `kind` and treats what a strict decoder minds as `fieldValidation` says. */
export function decodeBody(
  call: Call,
  body: RequestBody,
  kind: GroupVersionKind,
  options: Pick<WriteOptions, "fieldValidation">,
): KubernetesObject {
  const decodeAs = (as: GroupVersionKind): DecodedObject => {
    const result = call.endpoint.resource.codec.decode(body.bytes, body.encoding, as, body.parsed);
    checkStrictness(result, call, options, (problems) =>
      newBadRequest(
        `${as.kind} in version ${JSON.stringify(as.version)} cannot be handled as a ${as.kind}: strict decoding error: ${problems}`,
      ),
    );
    return result;
  };
  let decoded: DecodedObject;
  try {
    decoded = decodeAs(kind);
  } catch (error) {
    // Upstream reads the body in the version that it names, and refuses that version only then.
    if (error instanceof OtherVersion) decodeAs(error.found);
    throw error;
  }
  call.audit.requestObject(() => {
    const { managedFields, ...metadata } = decoded.object.metadata ?? {};
    return { kind: kind.kind, apiVersion: apiVersionOf(kind), ...decoded.object, ...(managedFields?.length === 0 && { metadata }) };
  });
  return decoded.object;
}

/** Brings the result of a patch to normal form, with the wording of patches for what a strict decoder minds. */
export function normalizePatched(call: Call, patched: KubernetesObject, request: PatchRequest): KubernetesObject {
  const { type, patch, options, strictProblems = [] } = request;
  const { resource, declaration } = call.endpoint;
  const kind = kindOf(call);
  const refuse = (why: string): Error => newInvalidPatch(type === "strategic" ? formatGoValue(patch) : stringifyExactJSON(patched), why);
  const [apiVersion, kindName] = [patched.apiVersion || apiVersionOf(kind), patched.kind || kind.kind];
  if (type !== "strategic" && apiVersion.split("/").length > 2) throw refuse(`unexpected GroupVersion string: ${apiVersion}`);
  if (type !== "strategic" && declaration.definition === undefined && (apiVersion !== apiVersionOf(kind) || kindName !== kind.kind)) {
    const found = { ...parseAPIVersion(apiVersion), kind: kindName };
    throw refuse(whyOtherKind(found, kind, resource.codec.hasKind(found)));
  }
  let decoded: DecodedObject;
  try {
    decoded = resource.codec.normalize(patched, kind);
  } catch (error) {
    throw refuse((type === "strategic" && isSchemaError(error) && error.converterMessage) || (error as Error).message);
  }
  const all = [...strictProblems, ...decoded.strictProblems];
  checkStrictness({ ...decoded, strictProblems: all }, call, options, (problems) => refuse(`strict decoding error: ${problems}`));
  return decoded.object;
}

export function notAMap(patch: JSONValue): string {
  const what = Array.isArray(patch) ? "array" : typeof patch === "boolean" ? "bool" : typeof patch;
  return `json: cannot unmarshal ${what} into Go value of type map[string]interface {}`;
}

/** For a patch whose result cannot be decoded. */
export function newInvalidPatch(patchText: string, message: string): Error {
  return newInvalid({ group: "", kind: "" }, "", [field.invalid("patch", patchText, message)]);
}

function checkStrictness(
  decoded: DecodedObject,
  call: Call,
  options: Pick<WriteOptions, "fieldValidation">,
  refuse: (problems: string) => Error,
): void {
  if (decoded.strictProblems.length === 0 || options.fieldValidation === "Ignore") return;
  if (options.fieldValidation === "Strict") throw refuse(decoded.strictProblems.join(", "));
  for (const problem of decoded.strictProblems) warnOfStrictProblem(call, problem);
}

/** The YAML decoder lists its problems below one heading; each is a warning of its own. Source: handlers/rest.go parseYAMLWarnings. */
function warnOfStrictProblem({ warnings }: Call, problem: string): void {
  for (const line of problem.replace(/^yaml: unmarshal errors:\n/, "").split("\n")) warnings.add(line.trim());
}

/** Gives the object the namespace of the URL. Throws StatusError BadRequest if it names another. */
export function adoptNamespace(object: KubernetesObject, call: Call): void {
  ensureNamespace(metadataOf(object), call.endpoint.declaration, call);
}

/** The object named in the body must be the one in the URL, whose namespace it gets. Source: handlers/rest.go checkName. */
export function checkName(object: KubernetesObject, call: Call): void {
  adoptNamespace(object, call);
  const { name = "" } = object.metadata ?? {};
  if (name === "") throw newBadRequest(`the name of the object (${call.name} based on URL) was undeterminable: name must be provided`);
  if (name !== call.name) throw newBadRequest(`the name of the object (${name}) does not match the name on the URL (${call.name})`);
}

export function apiVersionOf(kind: GroupVersionKind): string {
  return formatAPIVersion(kind.group, kind.version);
}
