// Pods of a namespace run on the nodes that its annotation, or the cluster's default, selects.
// Source: plugin/pkg/admission/podnodeselector.
import { isLabelValue, isQualifiedName, newForbidden } from "@lenj/apimachinery";
import type { KubeObject } from "../../auth/ports.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "../ports.js";
import { namespaceOf } from "./namespace-of.js";
import { type Pod, podOf } from "./pod-write.js";
import type { NodeSelectors } from "./rules.js";

type Labels = Readonly<Record<string, string>>;

const annotation = "scheduler.alpha.kubernetes.io/node-selector";

/** Throws Error that says what is wrong. */
export function readNodeSelectors(value: { readonly podNodeSelectorPluginConfig?: NodeSelectors }): NodeSelectors {
  const selectors = value.podNodeSelectorPluginConfig ?? {};
  for (const [name, selector] of Object.entries(selectors)) {
    try {
      parseLabels(selector);
    } catch (error) {
      throw new Error(`podNodeSelectorPluginConfig.${name}: ${(error as Error).message}`, { cause: error });
    }
  }
  return selectors;
}

export function podNodeSelector({ reader, nodeSelectors = {} }: Pick<AdmissionDependencies, "reader" | "nodeSelectors">): AdmissionPlugin {
  const refuse = (write: AdmissionAttributes, why: string): never => {
    throw newForbidden(write.resource, write.name, why);
  };
  const wantedBy = (namespace: KubeObject): Labels =>
    parseLabels(namespace.metadata?.annotations?.[annotation] ?? nodeSelectors["clusterDefaultNodeSelector"] ?? "");
  const check = async (write: AdmissionAttributes, pod: Pod, isMerging: boolean): Promise<Labels> => {
    const wanted = wantedBy(await namespaceOf(reader, write));
    const own = pod.spec?.nodeSelector ?? {};
    if (Object.entries(wanted).some(([key, value]) => own[key] !== undefined && own[key] !== value))
      refuse(write, "pod node label selector conflicts with its namespace node label selector");
    const allowed = parseLabels(nodeSelectors[write.namespace] ?? "");
    if (
      Object.keys(allowed).length > 0 &&
      Object.entries(isMerging ? { ...wanted, ...own } : own).some(([key, value]) => allowed[key] !== value)
    )
      refuse(write, "pod node label selector labels conflict with its namespace whitelist");
    return wanted;
  };
  return {
    name: "PodNodeSelector",
    handles: (operation) => operation === "CREATE",
    admit: async (write) => {
      const pod = podOf(write);
      if (pod?.spec === undefined) return;
      const selector = { ...(await check(write, pod, true)), ...pod.spec.nodeSelector };
      if (Object.keys(selector).length > 0) pod.spec.nodeSelector = selector;
    },
    validate: async (write) => {
      const pod = podOf(write);
      if (pod !== undefined) await check(write, pod, false);
    },
  };
}

/** "a=b, c=d". Throws Error. */
function parseLabels(text: string): Labels {
  if (text === "") return {};
  return Object.fromEntries(
    text.split(",").map((part) => {
      const [key = "", value, ...rest] = part.split("=").map((side) => side.trim());
      if (value === undefined || rest.length > 0) throw new Error(`invalid selector: [${part.split("=").join(" ")}]`);
      const mistakes = [...isQualifiedName(key), ...isLabelValue(value)];
      if (mistakes.length > 0) throw new Error(`invalid selector: ${JSON.stringify(part)}: ${mistakes.join("; ")}`);
      return [key, value];
    }),
  );
}
