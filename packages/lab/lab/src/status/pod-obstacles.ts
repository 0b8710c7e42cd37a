// Settings and states of nodes that keep an ordinary pod from running or from reaching a Service. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import { addressPlan } from "../topology/addresses.js";
import { type Component, type ConfigFile, flagValue, isControllerEnabled } from "./component-flags.js";
import { isNodeReady } from "./node-ready.js";

export const clusterDomainOf = (component: Pick<Component, "args"> | undefined): string =>
  (component && flagValue(component, "cluster-domain")) ?? addressPlan.clusterDomain;

const labMirror = new RegExp(`^--registry-mirror=.*//${addressPlan.address}:${addressPlan.registryPort}`);
const endpointSliceController = ["endpointslice-controller", "endpointslice"];

export const usesEndpointSliceAccount = (manager: Component): boolean =>
  isControllerEnabled(manager, endpointSliceController) && flagValue(manager, "use-service-account-credentials") === "true";

/** One sentence for each. They do not fail a start: the user may be about to install a scheduler, a proxy or a DNS cache. */
export function findSettingObstacles(components: readonly (Component & { readonly file?: ConfigFile })[]): string[] {
  const dns = components.find(({ kind }) => kind === "dns");
  return components.flatMap((component): string[] => {
    const { name, kind, file = {} } = component;
    const unless = (flag: string, field: "clusterDNS" | "clusterDomain", expected: string, effect: string): string[] => {
      const given = flagValue(component, flag);
      const value = String(given ?? file[field] ?? expected);
      return value.split(",")[0] === expected
        ? []
        : [`${name} has ${given === undefined ? `${field}: ` : `--${flag}=`}${value}: ${effect}`];
    };
    if (kind === "scheduler") {
      const own = flagValue(component, "scheduler-name") ?? "default-scheduler";
      const names = Array.isArray(file.profiles) && file.profiles.length > 0 ? file.profiles.map((one) => one?.schedulerName) : [own];
      const isDefault = names.some((one) => !one || one === "default-scheduler");
      return isDefault ? [] : [`${name} has no profile default-scheduler: it schedules only pods that name ${names.join(" or ")}`];
    }
    if (kind === "controller-manager" && !isControllerEnabled(component, endpointSliceController))
      return [`Services get no endpoints: --controllers disables ${endpointSliceController[0]}`];
    if (name.endsWith("/proxy") && flagValue(component, "proxy-mode") === "routes")
      return [`${name} has --proxy-mode=routes: it does not forward to Services`];
    if (kind === "runtime" && flagValue(component, "registry-mirror") && !component.args.some((arg) => labMirror.test(arg)))
      return [`${name} has another --registry-mirror than the lab's registry: it gets no built-in, loaded or pushed image`];
    if (!name.endsWith("/kubelet") || dns === undefined) return [];
    return [
      ...unless("cluster-dns", "clusterDNS", addressPlan.dnsServiceIP, "its pods do not use the lab's DNS Service"),
      ...unless("cluster-domain", "clusterDomain", clusterDomainOf(dns), `the lab's DNS serves ${clusterDomainOf(dns)}`),
    ];
  });
}

export interface NodeObstacle {
  readonly problem: string;
  /** Some pods can still run: those that tolerate the user's own taint, or that go to other nodes. */
  readonly isOptional: boolean;
}

/** It lasts no longer than the webhook's timeout. */
export const dryRunPendingText = "the dry run of a pod has no response yet: an admission webhook may be slow or unreachable";

export const uncordonAdvice = "`kubectl uncordon NODE`";

/** Undefined if a node that is Ready accepts an ordinary pod, or if none is Ready. `hasOthers`: the lab has fake or autoscaled nodes too. */
export function findNodeObstacle(nodes: readonly corev1.Node[], hasOthers: boolean): NodeObstacle | undefined {
  const ready = nodes.filter(isNodeReady);
  const refusals = ready.flatMap((node) => refusalOf(node) ?? []);
  if (ready.length === 0 || refusals.length < ready.length) return undefined;
  const reasons = refusals.slice(0, 3).map(({ problem }) => problem);
  const advice = ready.some(({ spec }) => spec?.unschedulable === true) ? `; use ${uncordonAdvice}` : "";
  return {
    problem: `no node accepts an ordinary pod${hasOthers ? ", except fake or new ones" : ""}: ${reasons.join(", ")}${advice}`,
    isOptional: hasOthers || refusals.some(({ isOptional }) => isOptional),
  };
}

/** Why each node that refuses an ordinary pod does so, by its name. Empty if all do: {@link findNodeObstacle} reports that. */
export function findClosedNodes(nodes: readonly corev1.Node[]): [node: string, problem: string][] {
  const closed = nodes.flatMap((node): [string, string][] => {
    const refusal = refusalOf(node);
    return refusal === undefined ? [] : [[node.metadata?.name ?? "", refusal.problem]];
  });
  return closed.length === nodes.length ? [] : closed;
}

function refusalOf({ metadata, spec, status }: corev1.Node): NodeObstacle | undefined {
  const refusal = (text: string, isOptional = false): NodeObstacle => ({ problem: `${metadata?.name} ${text}`, isOptional });
  if (spec?.unschedulable === true) return refusal("is cordoned");
  if (status?.allocatable?.["pods"] === "0") return refusal("has capacity for 0 pods");
  // Readiness has a condition of its own.
  const keys = (spec?.taints ?? []).flatMap(({ key = "", effect }) =>
    effect === "PreferNoSchedule" || /^node\.kubernetes\.io\/(not-ready|unreachable)$/.test(key) ? [] : key,
  );
  const closing = keys.find((key) => key.startsWith("node.kubernetes.io/"));
  return keys.length === 0 ? undefined : refusal(`has the taint ${closing ?? keys[0]}`, closing === undefined);
}
