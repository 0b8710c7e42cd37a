// What the summary shows of an object of any kind. A custom resource may have any JSON in any field. Pure.
import type { KubeObject } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { formatKind, type ObjectRef, parseKind, refOf } from "./object-ref.js";
import type { Tone } from "./workloads.js";

export interface Fact {
  readonly name: string;
  readonly text: string;
  readonly link?: ObjectRef;
}

/** The YAML has the rest. */
const factsMax = 24;
const textLengthMax = 300;
const omitted = ["conditions", "observedGeneration", "template", "jobTemplate", "nodeInfo", "features"];

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> => (typeof value === "object" && value !== null ? { ...value } : {});
const isScalar = (value: unknown): boolean => typeof value !== "object";

export function factsOf(object: KubeObject): Fact[] {
  const { apiVersion: _version, kind: _kind, metadata: _metadata, spec, status, data, binaryData: _binary, ...rest } = fieldsOf(object);
  const kind = formatKind(refOf(object));
  if (kind === "Pod") return podFacts(object as corev1.Pod);
  const fields = [
    ...Object.entries(kind === "Secret" ? { ...rest, keys: Object.keys(fieldsOf(data)) } : rest),
    ...Object.entries({ spec, status }).flatMap(([part, value]) =>
      Object.entries(fieldsOf(value))
        .filter(([name]) => !omitted.includes(name))
        .map(([name, field]) => [`${part}.${name}`, field] as const),
    ),
  ];
  const facts = fields.map(([name, value]): Fact => {
    const text = formatField(value);
    const isVolume = kind === "PersistentVolumeClaim" && name === "spec.volumeName";
    return { name, text, ...(isVolume && { link: { ...parseKind("PersistentVolume"), name: text } }) };
  });
  return facts.filter(({ text }) => text !== "" && text.length <= textLengthMax).slice(0, factsMax);
}

/** Empty for nested structures. */
function formatField(value: unknown): string {
  if (isScalar(value)) return String(value);
  const entries = Object.entries(fieldsOf(value));
  if (entries.length === 1 && entries[0]?.[0] === "matchLabels") return formatField(entries[0][1]);
  if (!entries.every(([, item]) => isScalar(item))) return "";
  return (Array.isArray(value) ? value : entries.map((entry) => entry.map(String).join("="))).join(", ");
}

function podFacts({ metadata, spec, status }: corev1.Pod): Fact[] {
  const linkTo = (kind: string, name: string | undefined): Fact[] =>
    name ? [{ name: kind, text: name, link: { group: "", kind, name, namespace: kind === "Node" ? undefined : metadata?.namespace } }] : [];
  return [
    ...linkTo("Node", spec?.nodeName),
    { name: "IP address", text: status?.podIP ?? "" },
    { name: "QoS class", text: status?.qosClass ?? "" },
    ...linkTo("ServiceAccount", spec?.serviceAccountName),
    ...(spec?.volumes ?? []).flatMap(({ persistentVolumeClaim, configMap, secret }) => [
      ...linkTo("PersistentVolumeClaim", persistentVolumeClaim?.claimName),
      ...linkTo("ConfigMap", configMap?.name),
      ...linkTo("Secret", secret?.secretName),
    ]),
  ];
}

export const containerStatusOf = ({ status }: corev1.Pod, container: string): corev1.ContainerStatus | undefined =>
  [status?.containerStatuses, status?.initContainerStatuses, status?.ephemeralContainerStatuses]
    .flatMap((list) => list ?? [])
    .find(({ name }) => name === container);

export function conditionsOf(object: KubeObject): { type: string; status: string; message: string; tone: Tone }[] {
  const { conditions } = fieldsOf(fieldsOf(object)["status"]);
  return (Array.isArray(conditions) ? conditions : [])
    .map(fieldsOf)
    .filter(({ type }) => type)
    .map(({ type = "", status = "", reason = "", message = reason }) => {
      const text = { type: formatField(type), status: formatField(status), message: formatField(message) };
      const isProblem = /Pressure|Fail|Unavailable|Degraded|DisruptionTarget|Stalled/.test(text.type);
      const isKnown = isProblem || /Ready|Available|Scheduled|Initialized|Progressing|Complete|Established|Accepted/.test(text.type);
      return { ...text, tone: !isKnown ? "muted" : status === (isProblem ? "False" : "True") ? "good" : "warn" };
    });
}
