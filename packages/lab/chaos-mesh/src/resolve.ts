// Finds the pods and containers that a resource selects in a cluster, and their faults.
import { Quantity } from "@lenj/apimachinery";
import type { Random } from "@lenj/base";
import { type ApiClient, objectName, resources } from "@lenj/client";
import { lastingContainers } from "@lenj/client/object-state";
import type { Fault } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { faultsOf, type Target } from "./core/experiment.js";
import type { Chaos } from "./core/read.js";
import { isSelected, type Pod, pickByMode, queriesOf, type Selection } from "./core/selection.js";

export interface ResolveOptions {
  readonly client: ApiClient;
  readonly random: Random;
  readonly signal?: AbortSignal;
  /** Called with each part of the selection that matched nothing, while another part did. `isSuspect`: it is likely a wrong name. */
  readonly onUnmatched?: (text: string, isSuspect: boolean) => void;
}

/** The same seed and the same pods give the same faults. Rejects if nothing matches. */
export async function resolveChaos(chaos: Chaos, options: ResolveOptions): Promise<Fault[]> {
  const targets = await selectTargets(chaos, options);
  return (await Promise.all(targets.map((target) => resolveTarget(chaos, target, targets, options)))).flat();
}

/** Before the mode picks among them. `namespace` is the resource's. */
export async function listMatchingPods(
  { selector }: Selection,
  namespace: string,
  { client, signal }: Omit<ResolveOptions, "random">,
): Promise<Pod[]> {
  const call = { ...(signal && { signal }) };
  const lists = await Promise.all(queriesOf(selector, namespace).map((query) => client.list<Pod>(resources.pods, { ...query, ...call })));
  const nodes = selector.nodeSelectors === undefined ? [] : (await client.list<corev1.Node>(resources.nodes, call)).items;
  return lists.flatMap(({ items }) => items).filter((pod) => isSelected(pod, selector, nodes));
}

export async function selectTargets(chaos: Chaos, options: ResolveOptions): Promise<Target[]> {
  const { random, onUnmatched } = options;
  const select = async (selection: Selection, what: string, isEligible: (pod: Pod) => boolean): Promise<Pod[]> => {
    const { selector } = selection;
    const queries = queriesOf(selector, chaos.namespace);
    const matching = await listMatchingPods(selection, chaos.namespace, options);
    const pods = matching.filter(isEligible);
    if (pods.length === 0) throw new Error(`${what} in the namespace ${queries.map(({ namespace }) => namespace).join(" or ")}`);
    const named = Object.entries(selector.pods ?? {}).flatMap(([namespace, names]) => names.map((name) => `${namespace}/${name}`));
    const existing = new Set(matching.map(objectName));
    for (const name of named) if (!existing.has(name)) onUnmatched?.(`pod ${name} (it does not exist)`, true);
    const { namespaces = [], nodes: nodeNames = [] } = named.length > 0 ? {} : selector;
    for (const name of namespaces)
      if (!matching.some(({ metadata }) => metadata.namespace === name))
        onUnmatched?.(`pods in the namespace ${name} (none matched)`, true);
    for (const name of nodeNames)
      if (!pods.some(({ spec }) => spec?.nodeName === name)) onUnmatched?.(`pods on ${name} (none matched)`, false);
    if (selection.mode === "fixed" && Number(selection.value) > pods.length)
      onUnmatched?.(`${selection.value} pods at once (only ${pods.length} matched)`, false);
    return pickByMode(pods, selection, random);
  };
  const { containerNames } = chaos;
  const idsOf = (pod: Pod): string[] =>
    containerNames === undefined
      ? [objectName(pod)]
      : lastingContainers(pod)
          .filter(({ name = "" }, position) => (containerNames.length === 0 ? position === 0 : containerNames.includes(name)))
          .map(({ name }) => `${objectName(pod)}/${name}`);
  const selected = await select(chaos.selection, "spec.selector matches no pod", () => true);
  const ids = selected.flatMap(idsOf);
  if (ids.length === 0) throw new Error(`no selected pod has the container ${containerNames?.join(" or ")}`);
  for (const name of containerNames ?? [])
    if (!ids.some((id) => id.endsWith(`/${name}`))) onUnmatched?.(`the container ${name} (no selected pod has it)`, true);
  for (const pod of selected) if (idsOf(pod).length === 0) onUnmatched?.(`pod ${objectName(pod)} (it has none of the containers)`, false);
  const isOther = (pod: Pod): boolean => ids.some((id) => id !== objectName(pod));
  const peers = chaos.peers === undefined ? [] : await select(chaos.peers, "spec.target.selector matches no other pod", isOther);
  return [
    ...ids.map((id): Target => ({ id, selectorKey: "." })),
    ...peers.map((pod): Target => ({ id: objectName(pod), selectorKey: ".Target" })),
  ];
}

export async function resolveTarget(
  chaos: Chaos,
  target: Target,
  all: readonly Target[],
  { client, signal }: ResolveOptions,
): Promise<Fault[]> {
  if (chaos.memoryPercent === undefined) return faultsOf(chaos, target, all);
  const call = { ...(signal && { signal }) };
  const [namespace = "", name = ""] = target.id.split("/");
  const nodeName = (await client.get<Pod>(resources.pods, { namespace, name }, call)).spec?.nodeName;
  if (!nodeName) throw new Error(`The pod ${namespace}/${name} is not scheduled yet`);
  const node = await client.get<corev1.Node>(resources.nodes, { name: nodeName }, call);
  return faultsOf(chaos, target, all, Quantity.parse(String(node.status?.capacity?.["memory"])).value());
}
