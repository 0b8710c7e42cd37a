// Builds the objects of a kustomization directory.
import { parseAPIVersion } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { resolvePath } from "@lenj/shell/files";
import type { Process } from "@lenj/shell/process";
import { checkObject, parseDocuments, readFile } from "../api/documents.js";
import { unsupported } from "../cli/errors.js";
import { sortBy } from "../print/order.js";
import { type Generator, type GeneratorOptions, generate, hashOf } from "./generate.js";
import { applyPatch, type Patch } from "./patch.js";
import { checkKeys, type Resource, rename } from "./resource.js";
import { type Transformations, transform, updateReferences } from "./transform.js";

interface Kustomization extends Transformations {
  readonly resources?: string[];
  readonly patches?: Patch[];
  readonly configMapGenerator?: Generator[];
  readonly secretGenerator?: Generator[];
  readonly generatorOptions?: GeneratorOptions;
}

const listKeys = "resources, labels, images, replicas, patches, configMapGenerator, secretGenerator";
const keys = `apiVersion, kind, metadata, namespace, namePrefix, nameSuffix, commonLabels, commonAnnotations, ${listKeys}, generatorOptions`;
const fileNames = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
/** kustomize's default order. "*" stands for all other kinds. */
const kindOrder =
  "Namespace ResourceQuota StorageClass CustomResourceDefinition ServiceAccount Role ClusterRole RoleBinding ClusterRoleBinding ConfigMap Secret Endpoints Service LimitRange PriorityClass PersistentVolume PersistentVolumeClaim Deployment StatefulSet CronJob PodDisruptionBudget * MutatingWebhookConfiguration ValidatingWebhookConfiguration".split(
    " ",
  );

export function buildKustomization(io: Process, directory: string): KubeObject[] {
  const resources = accumulate(io, [locate(io.cwd, directory)]);
  for (const one of resources) if (one.needsHash) rename(one, `${one.object.metadata?.name}-${hashOf(one.object)}`);
  updateReferences(resources);
  return sortBy(
    resources.map(({ object }) => object),
    ({ kind = "" }) => kindOrder.indexOf(kindOrder.includes(kind) ? kind : "*"),
    idOf,
  );
}

/** As in kustomize, a missing group or namespace sorts last. */
function idOf({ apiVersion = "", kind, metadata }: KubeObject): string {
  const { group, version } = parseAPIVersion(apiVersion);
  return `${group || "~G"}_${version}_${kind}|${metadata?.namespace ?? "~X"}|${metadata?.name}`;
}

function locate(directory: string, path: string): string {
  if (/:\/\/|^github\.com\//.test(path)) throw unsupported("URLs in a kustomization", "Save the manifests in files first.");
  return resolvePath(directory, path);
}

/** `chain` has the directory, and then the overlays that include it. */
function accumulate(io: Process, chain: readonly [string, ...string[]]): Resource[] {
  const [directory, ...overlays] = chain;
  if (overlays.includes(directory)) throw new Error(`cycle detected: '${directory}' includes itself`);
  const read = (path: string): string => {
    const file = locate(directory, path);
    if (!file.startsWith(directory.replace(/\/?$/, "/"))) throw new Error(`security; file '${file}' is not in or below '${directory}'`);
    return readFile(io, file);
  };
  const spec = readKustomization(io, directory);
  let resources = (spec.resources ?? []).flatMap((path): Resource[] =>
    io.files.typeOf(locate(directory, path)) === "directory"
      ? accumulate(io, [locate(directory, path), ...chain])
      : parseDocuments(read(path), path).map((value) => ({ object: checkObject(value, path), formerNames: [] })),
  );
  const repeated = resources.find(({ object }, index) => resources.findIndex((one) => idOf(one.object) === idOf(object)) !== index)?.object;
  if (repeated) throw new Error(`may not add resource with an already registered id: ${repeated.kind}/${repeated.metadata?.name}`);
  for (const one of spec.configMapGenerator ?? []) generate(resources, "ConfigMap", one, spec.generatorOptions ?? {}, read);
  for (const one of spec.secretGenerator ?? []) generate(resources, "Secret", one, spec.generatorOptions ?? {}, read);
  for (const patch of spec.patches ?? []) resources = applyPatch(resources, patch, read);
  transform(resources, spec);
  updateReferences(resources);
  return resources;
}

function readKustomization(io: Process, directory: string): Kustomization {
  const file = fileNames.map((name) => resolvePath(directory, name)).find((path) => io.files.typeOf(path) === "file");
  if (file === undefined)
    throw new Error(`unable to find one of 'kustomization.yaml', 'kustomization.yml' or 'Kustomization' in directory '${directory}'`);
  const [spec] = parseDocuments(readFile(io, file), file) as (Record<string, unknown> | undefined)[];
  if (spec === undefined) throw new Error("kustomization.yaml is empty");
  checkKeys(spec, file, keys);
  for (const key of listKeys.split(", "))
    if (!Array.isArray(spec[key] ?? [])) throw new Error(`invalid Kustomization: ${key} must be a list`);
  if ("commonLabels" in spec)
    io.stderr(
      "# Warning: 'commonLabels' is deprecated. Please use 'labels' instead. Run 'kustomize edit fix' to update your Kustomization automatically.\n",
    );
  return spec;
}
