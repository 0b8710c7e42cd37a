// The keys of a kustomization that change many objects. Source of the paths: kustomize's default field specs.
import type { JSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { schemaOf } from "../api/resource-types.js";
import { checkKeys, hasName, mapsAt, type Resource, rename, visitMaps } from "./resource.js";

type Pairs = Record<string, string>;

interface Labels {
  readonly pairs?: Pairs | undefined;
  readonly includeSelectors?: boolean;
  readonly includeTemplates?: boolean;
}

interface Image {
  readonly name: string;
  readonly newName?: string;
  readonly newTag?: string;
  readonly digest?: string;
}

export interface Transformations {
  readonly namespace?: string;
  readonly namePrefix?: string;
  readonly nameSuffix?: string;
  readonly labels?: Labels[];
  readonly commonLabels?: Pairs;
  readonly commonAnnotations?: Pairs;
  readonly replicas?: { readonly name: string; readonly count: number }[];
  readonly images?: Image[];
}

const clusterScoped =
  /^(Namespace|Node|PersistentVolume|ClusterRole(Binding)?|CustomResourceDefinition|APIService|CertificateSigningRequest|CSI(Driver|Node)|VolumeAttachment|(Storage|Priority|Ingress|Runtime)Class|\w+WebhookConfiguration|ValidatingAdmissionPolicy(Binding)?|FlowSchema|PriorityLevelConfiguration)$/;
const scalable = ["Deployment", "ReplicaSet", "StatefulSet", "ReplicationController"];

export function transform(resources: readonly Resource[], spec: Transformations): void {
  const { namespace, namePrefix = "", nameSuffix = "", commonLabels, commonAnnotations } = spec;
  for (const resource of resources) {
    const { object } = resource;
    const kind = object.kind ?? "";
    if (namespace) setNamespace(resource, namespace);
    if (namePrefix + nameSuffix !== "" && !["Namespace", "CustomResourceDefinition", "APIService"].includes(kind))
      rename(resource, namePrefix + object.metadata?.name + nameSuffix);
    for (const labels of [...(spec.labels ?? []), { pairs: commonLabels, includeSelectors: true }]) addLabels(object, labels);
    for (const path of ["", ...templatesOf(kind)]) addPairs(object, `${path}metadata/annotations`, commonAnnotations, true);
    for (const image of spec.images ?? []) setImage(object, image);
  }
  for (const entry of spec.replicas ?? []) {
    checkKeys(entry, "replicas", "name, count");
    const found = resources.filter((one) => scalable.includes(one.object.kind ?? "") && hasName(one, entry.name));
    if (found.length === 0)
      throw new Error(`resource with name ${entry.name} does not match a config with the following GVK [${scalable.join(" ")}]`);
    for (const { object } of found) for (const map of mapsAt(object, "spec", true)) map["replicas"] = entry.count;
  }
}

function setNamespace(resource: Resource, namespace: string): void {
  const { object } = resource;
  if (object.kind === "Namespace") rename(resource, namespace);
  if (!clusterScoped.test(object.kind ?? "")) object.metadata = { ...object.metadata, namespace };
  for (const subject of mapsAt(object, "subjects"))
    if (subject["kind"] === "ServiceAccount" && subject["name"] === "default") subject["namespace"] = namespace;
}

function templatesOf(kind: string): string[] {
  if (kind === "CronJob") return ["spec/jobTemplate/", "spec/jobTemplate/spec/template/"];
  return [...scalable, "DaemonSet", "Job"].includes(kind) ? ["spec/template/"] : [];
}

function addPairs(value: unknown, path: string, pairs: Pairs | undefined, creates: boolean): void {
  if (Object.keys(pairs ?? {}).length > 0) for (const map of mapsAt(value, path, creates)) Object.assign(map, pairs);
}

function addLabels(object: KubeObject, labels: Labels): void {
  checkKeys(labels, "labels", "pairs, includeSelectors, includeTemplates");
  const { pairs, includeSelectors, includeTemplates } = labels;
  const kind = object.kind ?? "";
  addPairs(object, "metadata/labels", pairs, true);
  if (!includeSelectors && !includeTemplates) return;
  for (const path of templatesOf(kind)) addPairs(object, `${path}metadata/labels`, pairs, true);
  addPairs(mapsAt(object, "spec/volumeClaimTemplates"), "metadata/labels", pairs, true);
  if (!includeSelectors || schemaOf(object) === undefined) return;
  if (kind === "Service" || kind === "ReplicationController") addPairs(object, "spec/selector", pairs, true);
  else if ([...scalable, "DaemonSet"].includes(kind)) addPairs(object, "spec/selector/matchLabels", pairs, true);
  else if (kind === "Job" || kind === "PodDisruptionBudget") addPairs(object, "spec/selector/matchLabels", pairs, false);
  const hasAffinity = kind === "Deployment" || kind === "StatefulSet";
  visitMaps(object, (map, path) => {
    if (path.endsWith("/podSelector") || (hasAffinity && path.endsWith("/labelSelector"))) addPairs(map, "matchLabels", pairs, false);
  });
}

function setImage(object: KubeObject, image: Image): void {
  checkKeys(image, "images", "name, newName, newTag, digest");
  const { newName = image.name, newTag, digest } = image;
  if (newTag !== undefined && typeof newTag !== "string")
    throw new Error("invalid Kustomization: newTag must be a string. Put it in quotes.");
  visitMaps(object, (container, path) => {
    const current = container["image"];
    if (!/\/(containers|initContainers)$/.test(path) || typeof current !== "string") return;
    const version = /(:[^:/@]+)?(@.*)?$/.exec(current)?.[0] ?? "";
    if (current === image.name + version)
      container["image"] = newName + ((newTag ? `:${newTag}` : "") + (digest ? `@${digest}` : "") || version);
  });
}

/** The kind that a field refers to, by the end of its path. */
const references: Readonly<Record<string, RegExp>> = {
  ConfigMap: /\/configMap(Ref|KeyRef)?\/name$/,
  Secret: /\/(secret(Ref|KeyRef)?|imagePullSecrets)\/name$|\/(secret|tls)\/secretName$/,
  ServiceAccount: /\/serviceAccountName$/,
  Service: /\/service(Name|\/name)$/,
  PersistentVolumeClaim: /\/claimName$/,
  PersistentVolume: /\/volumeName$/,
  StorageClass: /\/storageClassName$/,
  PriorityClass: /\/priorityClassName$/,
};

/** Makes the references between the objects follow their new names. */
export function updateReferences(resources: readonly Resource[]): void {
  for (const { object } of resources.filter((one) => schemaOf(one.object) !== undefined)) {
    const update = (map: JSONObject, key: string, kind: unknown, isSubject = false): void => {
      const isNear = ({ metadata }: KubeObject): boolean =>
        isSubject || (metadata?.namespace ?? object.metadata?.namespace) === object.metadata?.namespace;
      const named = resources.filter((one) => one.object.kind === kind && hasName(one, map[key]) && isNear(one.object));
      const exact = named.filter((one) => one.object.metadata?.name === map[key]);
      const [found, other] = exact.length > 0 ? exact : named;
      if (found === undefined || other !== undefined) return;
      const { name = "", namespace } = found.object.metadata ?? {};
      map[key] = name;
      if (isSubject && namespace !== undefined) map["namespace"] = namespace;
    };
    visitMaps(object, (map, path) => {
      if (/^\/(roleRef|subjects|spec\/scaleTargetRef)$/.test(path)) update(map, "name", map["kind"], path === "/subjects");
      if (/\/(data|stringData|labels|annotations)$/.test(path)) return;
      for (const key of Object.keys(map))
        for (const [kind, pattern] of Object.entries(references)) if (pattern.test(`${path}/${key}`)) update(map, key, kind);
    });
  }
}
