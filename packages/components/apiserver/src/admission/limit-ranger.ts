// Fills in what a namespace's limit ranges say by default, and refuses what is beyond their bounds.
// Source: plugin/pkg/admission/limitranger.
import { type Amounts, parseAmounts, sumContainers } from "@lenj/api/quota";
import { Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "./ports.js";
import { aggregate, forbid } from "./refusal.js";

type LimitRange = KubeObject & corev1.LimitRange;
type Pod = KubeObject & corev1.Pod;

export function limitRanger({ reader }: AdmissionDependencies): AdmissionPlugin {
  const ranges = (namespace: string): (readonly corev1.LimitRangeItem[])[] =>
    reader.list<LimitRange>({ group: "", resource: "limitranges" }, namespace).map((range) => range.spec?.limits ?? []);
  return {
    name: "LimitRanger",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    admit: (write) => {
      if (!isAbout(write, "pods")) return;
      for (const items of ranges(write.namespace)) {
        const set = items.filter(({ type }) => type === "Container").flatMap((item) => fillInAll(write.object as Pod, item));
        if (set.length === 0) continue;
        const metadata = ((write.object as Pod).metadata ??= {});
        metadata.annotations = { ...metadata.annotations, "kubernetes.io/limit-ranger": `LimitRanger plugin set: ${set.join("; ")}` };
      }
    },
    validate: (write) => {
      const isPod = isAbout(write, "pods");
      if (!isPod && !isAbout(write, "persistentvolumeclaims")) return;
      for (const items of ranges(write.namespace)) {
        const problems = items.flatMap((item) =>
          isPod ? podProblems(write.object as Pod, item) : claimProblems(write.object as corev1.PersistentVolumeClaim, item),
        );
        if (problems.length > 0) throw forbid(write, aggregate(problems));
      }
    },
  };
}

/** Pods that are there change their resources only by being resized. */
function isAbout({ resource, subresource, operation, oldObject }: AdmissionAttributes, wanted: "pods" | "persistentvolumeclaims"): boolean {
  if (resource.group !== "" || resource.resource !== wanted || oldObject?.metadata?.deletionTimestamp !== undefined) return false;
  if (wanted === "pods" && operation === "UPDATE") return subresource === "resize";
  return subresource === "";
}

/** Says what was set where, in upstream's words. */
function fillInAll({ spec }: Pod, item: corev1.LimitRangeItem): string[] {
  return [
    ...(spec?.containers ?? []).flatMap((container) => fillIn(container, item, "container")),
    ...(spec?.initContainers ?? []).flatMap((container) => fillIn(container, item, "init container")),
  ];
}

function fillIn(container: corev1.Container, item: corev1.LimitRangeItem, what: string): string[] {
  const own = container.resources ?? {};
  const limits = { ...item.default, ...own.limits };
  // A limit that the container set itself is also its request, before the range's default is.
  const requests = { ...item.defaultRequest, ...own.limits, ...own.requests };
  const added = (after: object, before: object = {}): string =>
    Object.keys(after)
      .filter((name) => !(name in before))
      .sort()
      .join(", ");
  const newRequests = added(requests, { ...own.limits, ...own.requests });
  const newLimits = added(limits, own.limits);
  container.resources = {
    ...own,
    ...(Object.keys(limits).length === 0 ? {} : { limits }),
    ...(Object.keys(requests).length === 0 ? {} : { requests }),
  };
  return [
    ...(newRequests === "" ? [] : [`${newRequests} request for ${what} ${container.name}`]),
    ...(newLimits === "" ? [] : [`${newLimits} limit for ${what} ${container.name}`]),
  ];
}

function podProblems(pod: Pod, item: corev1.LimitRangeItem): string[] {
  if (item.type === "Pod") return violations({ requests: sumContainers(pod, "requests"), limits: sumContainers(pod, "limits") }, item);
  if (item.type !== "Container") return [];
  return [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].flatMap(({ resources }) =>
    violations({ requests: parseAmounts(resources?.requests), limits: parseAmounts(resources?.limits) }, item),
  );
}

function violations({ requests, limits }: { readonly requests: Amounts; readonly limits: Amounts }, item: corev1.LimitRangeItem): string[] {
  const problems: string[] = [];
  const { type, min = {}, max = {}, maxLimitRequestRatio = {} } = item;
  for (const [name, text] of Object.entries(min)) {
    const bound = Quantity.parse(text);
    const rule = `minimum ${name} usage per ${type} is ${text}`;
    const [request, limit] = [requests.get(name), limits.get(name)];
    if (request === undefined) problems.push(`${rule}.  No request is specified`);
    else if (request.compare(bound) < 0) problems.push(`${rule}, but request is ${request}`);
    else if (limit !== undefined && limit.compare(bound) < 0) problems.push(`${rule}, but limit is ${limit}`);
  }
  for (const [name, text] of Object.entries(max)) {
    const bound = Quantity.parse(text);
    const rule = `maximum ${name} usage per ${type} is ${text}`;
    const [request, limit] = [requests.get(name), limits.get(name)];
    if (limit === undefined) problems.push(`${rule}.  No limit is specified`);
    else if (limit.compare(bound) > 0) problems.push(`${rule}, but limit is ${limit}`);
    else if (request !== undefined && request.compare(bound) > 0) problems.push(`${rule}, but request is ${request}`);
  }
  for (const [name, text] of Object.entries(maxLimitRequestRatio)) {
    const rule = `${name} max limit to request ratio per ${type} is ${text}`;
    const [request, limit] = [millisOf(requests.get(name)), millisOf(limits.get(name))];
    if (request === 0) problems.push(`${rule}, but no request is specified or request is 0`);
    else if (limit === 0) problems.push(`${rule}, but no limit is specified or limit is 0`);
    else if ((limit / request) * 1_000 > millisOf(Quantity.parse(text)))
      problems.push(`${rule}, but provided ratio is ${(limit / request).toFixed(6)}`);
  }
  return problems;
}

/** In whole numbers, 2100m is exactly three times 700m. */
function millisOf(amount: Quantity | undefined): number {
  return Math.round((amount?.toNumber() ?? 0) * 1_000);
}

function claimProblems({ spec }: corev1.PersistentVolumeClaim, { type, min = {}, max = {} }: corev1.LimitRangeItem): string[] {
  if (type !== "PersistentVolumeClaim") return [];
  const requests = parseAmounts(spec?.resources?.requests);
  const check = (bounds: Readonly<Record<string, string>>, word: "minimum" | "maximum", sign: 1 | -1): string[] =>
    Object.entries(bounds).flatMap(([name, text]) => {
      const rule = `${word} ${name} usage per ${type} is ${text}`;
      const request = requests.get(name);
      if (request === undefined) return [`${rule}.  No request is specified`];
      return request.compare(Quantity.parse(text)) * sign > 0 ? [`${rule}, but request is ${request}`] : [];
    });
  return [...check(min, "minimum", -1), ...check(max, "maximum", 1)];
}
