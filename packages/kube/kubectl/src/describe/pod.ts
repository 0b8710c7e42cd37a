import { formatLabelSelector } from "@lenj/apimachinery";
import { isPodFinished } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import type { Invocation } from "../cli/invocation.js";
import { sortBy } from "../print/order.js";
import { describeContainer } from "./container.js";
import { ageOf } from "./events.js";
import {
  annotations,
  controlledBy,
  field,
  fields,
  identity,
  indent,
  type Lines,
  labels,
  multiline,
  optional,
  pairs,
  section,
  timestamp,
} from "./lines.js";
import { describeVolumeSource } from "./storage.js";

export function describePod(pod: corev1.Pod, call: Invocation): Lines {
  const { metadata = {}, spec, status = {} } = pod;
  const containers = (title: string, list: readonly corev1.Container[] = []): Lines =>
    section(
      title,
      list.map((container) => section(container.name, describeContainer(container, pod))),
    );
  const gates = spec?.readinessGates?.map(
    ({ conditionType }) => status.conditions?.find(({ type }) => type === conditionType) ?? { type: conditionType, status: "<none>" },
  );
  return [
    identity(pod),
    optional("Priority", spec?.priority),
    optional("Priority Class Name", spec?.priorityClassName),
    optional("Runtime Class Name", spec?.runtimeClassName),
    optional("Service Account", spec?.serviceAccountName),
    field("Node", spec?.nodeName ? `${spec.nodeName}/${status.hostIP ?? ""}` : "<none>"),
    status.startTime && field("Start Time", timestamp(status.startTime)),
    labels(pod),
    annotations(pod),
    metadata.deletionTimestamp && !isPodFinished(pod)
      ? fields({
          Status: `Terminating (lasts ${ageOf(metadata.deletionTimestamp, call.io.clock.wallMs())})`,
          "Termination Grace Period": `${metadata.deletionGracePeriodSeconds}s`,
        })
      : field("Status", status.phase),
    optional("Reason", status.reason),
    optional("Message", status.message),
    optional("SeccompProfile", spec?.securityContext?.seccompProfile?.type),
    field("IP", status.podIP),
    section(
      "IPs",
      status.podIPs?.map(({ ip }) => field("IP", ip)),
      "<none>",
    ),
    controlledBy(pod),
    optional("NominatedNodeName", status.nominatedNodeName),
    containers("Init Containers", spec?.initContainers),
    containers("Containers", spec?.containers),
    containers("Ephemeral Containers", spec?.ephemeralContainers),
    conditions("Readiness Gates", gates),
    conditions("Conditions", status.conditions),
    section(
      "Volumes",
      spec?.volumes?.map(({ name, ...source }) => section(name, describeVolumeSource(source))),
      "<none>",
    ),
    field("QoS Class", status.qosClass),
    placement(spec),
    topologySpread(spec),
  ];
}

export function describeTemplate(template: corev1.PodTemplateSpec = {}): Lines {
  const { metadata, spec } = template;
  // A template indents these lists by one space for each level.
  const list = <T extends { name: string }>(title: string, items: readonly T[] | undefined, describe: (item: T) => Lines): Lines =>
    items && [`${title}:`, items.map((item) => [` ${item.name}:`, indent(describe(item))])];
  return section("Pod Template", [
    labels(template),
    metadata?.annotations && annotations(template),
    optional("Service Account", spec?.serviceAccountName),
    list("Init Containers", spec?.initContainers, describeContainer),
    list("Containers", spec?.containers, describeContainer),
    list("Volumes", spec?.volumes, ({ name: _, ...source }) => describeVolumeSource(source)) ?? field("Volumes", "<none>"),
    topologySpread(spec),
    optional("Priority Class Name", spec?.priorityClassName),
    placement(spec),
  ]);
}

function conditions(title: string, list: readonly { type: string; status: string }[] | undefined): Lines {
  return list && section(title, ["Type\tStatus", list.map(({ type, status }) => `${type} \t${status} `)]);
}

function placement(spec: corev1.PodSpec | undefined): Lines {
  const tolerations = sortBy(spec?.tolerations ?? [], ({ key = "" }) => key).map((toleration) => {
    const { operator, tolerationSeconds: seconds } = toleration;
    return [formatTaint(toleration), operator === "Exists" && "op=Exists", seconds !== undefined && `for ${seconds}s`]
      .filter(Boolean)
      .join(" ");
  });
  return [multiline("Node-Selectors", pairs(spec?.nodeSelector)), multiline("Tolerations", tolerations)];
}

export function formatTaint({ key = "", value, effect }: Pick<corev1.Toleration, "key" | "value" | "effect">): string {
  return `${key}${value ? `=${value}` : ""}${effect ? `:${effect}` : ""}`;
}

function topologySpread(spec: corev1.PodSpec | undefined): Lines {
  const constraints = sortBy(spec?.topologySpreadConstraints ?? [], ({ topologyKey }) => topologyKey).map(
    ({ topologyKey, whenUnsatisfiable, maxSkew, labelSelector }) =>
      `${topologyKey}:${whenUnsatisfiable} when max skew ${maxSkew} is exceeded${labelSelector ? ` for selector ${formatLabelSelector(labelSelector)}` : ""}`,
  );
  return constraints.length > 0 && multiline("Topology Spread Constraints", constraints);
}
