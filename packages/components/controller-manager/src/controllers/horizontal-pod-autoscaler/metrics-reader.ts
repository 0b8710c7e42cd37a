// Asks the metrics APIs for what an autoscaler's metrics name. Failures are readings, too: the plan tells them.
// Source: pkg/controller/podautoscaler/metrics/client.go.
import { compileLabelSelector, parseDurationNs } from "@lenj/apimachinery";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject, qualifiedResource } from "@lenj/client";
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import type { autoscalingv2 } from "@lenj/proto/k8s";
import type { ResourceCatalog } from "../../core/resource-catalog.js";
import { formatSelectorStruct } from "../../core/selector-text.js";
import { parseTime } from "../../core/time.js";
import { milliOf, type Reading } from "./metrics.js";
import type { Sample } from "./usage.js";

const podMetrics: GroupVersionResource = { group: "metrics.k8s.io", version: "v1beta1", resource: "pods" };
const CUSTOM = "custom.metrics.k8s.io";
const EXTERNAL = { group: "external.metrics.k8s.io", version: "v1beta1" } as const;

interface PodMetrics extends KubeObject {
  readonly timestamp?: string;
  readonly window?: string;
  readonly containers?: readonly { readonly name: string; readonly usage: Readonly<Record<string, string>> }[];
}

interface MetricValueList extends KubeObject {
  readonly items?: readonly {
    readonly describedObject: { readonly name?: string };
    readonly value: string;
    readonly timestamp?: string;
    readonly windowSeconds?: number;
  }[];
}

interface ExternalMetricValue extends KubeObject {
  readonly value: string;
}

export interface MetricScope {
  readonly namespace: string;
  /** Of the target's pods, as the scale subresource has it. */
  readonly selector: string;
  readonly catalog: ResourceCatalog;
  readonly emulation: Emulation;
}

type Reference = autoscalingv2.CrossVersionObjectReference;

const groupOf = ({ apiVersion = "" }: Reference): string => /^(.*)\//.exec(apiVersion)?.[1] ?? "";
export const noMatch = (reference: Reference): string => `no matches for kind "${reference.kind}" in group "${groupOf(reference)}"`;

export async function readMetric(
  client: ApiClient,
  scope: MetricScope,
  spec: autoscalingv2.MetricSpec,
  signal: AbortSignal,
): Promise<Reading> {
  const { namespace, selector, catalog } = scope;
  try {
    // The API server does not validate a metric's selector.
    compileLabelSelector((spec.pods ?? spec.object ?? spec.external)?.metric.selector);
  } catch (error) {
    return { error: (error as Error).message };
  }
  try {
    const resource = spec.resource ?? spec.containerResource;
    if (resource !== undefined) {
      const { items } = await client.list<PodMetrics>(podMetrics, { namespace, labelSelector: selector, signal });
      if (items.length === 0) return failed(spec, scope, "no metrics returned from resource metrics API");
      return { samples: samplesOf(items, resource.name, spec.containerResource?.container) };
    }
    if (spec.external !== undefined) {
      const { name, selector: wanted } = spec.external.metric;
      // client-go sends the name of a resource in lower case.
      const of = { ...EXTERNAL, resource: name.toLowerCase() };
      const { items } = await client.list<ExternalMetricValue>(of, {
        namespace,
        labelSelector: compileLabelSelector(wanted ?? {}).toString(),
        signal,
      });
      if (items.length === 0) return failed(spec, scope, "no metrics returned from external metrics API");
      return { total: items.reduce((sum, { value }) => sum + milliOf(value), 0) };
    }
    return await readCustom(client, scope, spec, signal);
  } catch (error) {
    if (signal.aborted) throw error;
    const api = spec.external !== undefined ? "external" : (spec.pods ?? spec.object) !== undefined ? "custom" : "resource";
    // client-go names its request if no server of the API has responded.
    const { group } = api === "external" ? EXTERNAL : podMetrics;
    const isUnserved = api !== "custom" && isNotFound(error) && catalog.versionsOf(group).length === 0;
    const request = isUnserved ? ` (get ${spec.external?.metric.name ?? "pods"}.${group})` : "";
    return failed(spec, scope, `unable to fetch metrics from ${api} metrics API: ${(error as Error).message}${request}`);
  }
}

/** In the words of pkg/controller/podautoscaler/replica_calculator.go, which people search for. */
function failed(
  { resource, containerResource, pods, object, external }: autoscalingv2.MetricSpec,
  { namespace, emulation }: MetricScope,
  cause: string,
): Reading {
  if (pods !== undefined) return { error: `unable to get metric ${pods.metric.name}: ${cause}` };
  if (object !== undefined) {
    const { kind, name } = object.describedObject;
    const where = hasChange("autoscalerMessagesAreReworded", emulation)
      ? ` on ${kind} ${namespace}/${name}: `
      : `: ${kind} on ${namespace} ${name}/`;
    return { error: `unable to get metric ${object.metric.name}${where}${cause}` };
  }
  if (external !== undefined)
    return {
      error: `unable to get external metric ${namespace}/${external.metric.name}/${formatSelectorStruct(external.metric.selector)}: ${cause}`,
    };
  return { error: `unable to get metrics for resource ${(resource ?? containerResource)?.name}: ${cause}` };
}

async function readCustom(client: ApiClient, scope: MetricScope, spec: autoscalingv2.MetricSpec, signal: AbortSignal): Promise<Reading> {
  const { namespace, selector, catalog } = scope;
  const api = customAPI(catalog);
  const metric = (spec.pods ?? spec.object)?.metric;
  if (metric === undefined) throw new Error(`a metric of type ${spec.type} has no source`);
  const described = spec.object?.describedObject;
  const resource = described === undefined ? "pods" : resourceOf(catalog, described);
  const query = {
    ...(described === undefined && { labelSelector: selector }),
    metricLabelSelector: compileLabelSelector(metric.selector ?? {}).toString(),
  };
  // Of namespaces an autoscaler may ask about its own alone, whose metrics stand where those of its objects do.
  const { items = [] } = await (resource === "namespaces"
    ? client.get<MetricValueList>({ ...api, resource: "metrics" }, { namespace, name: metric.name }, { query, signal })
    : client.get<MetricValueList>(
        { ...api, resource },
        { namespace, name: described?.name ?? "*" },
        { subresource: metric.name, query, signal },
      ));
  if (described !== undefined && items.length !== 1)
    throw new Error(`the custom metrics API server returned ${items.length} results when we asked for exactly one`);
  if (items.length === 0) return failed(spec, scope, "no metrics returned from custom metrics API");
  if (described !== undefined) return { total: milliOf(items[0]?.value) };
  return {
    samples: new Map(
      items.map(({ describedObject, value, timestamp, windowSeconds }) => [
        describedObject.name ?? "",
        { value: milliOf(value), atMs: parseTime(timestamp) ?? 0, windowMs: (windowSeconds ?? 60) * 1000 },
      ]),
    ),
  };
}

/** Many adapters register only v1beta1. */
function customAPI(catalog: ResourceCatalog): Omit<GroupVersionResource, "resource"> {
  const versions = catalog.versionsOf(CUSTOM);
  const version = versions.find((one) => one === "v1beta1" || one === "v1beta2");
  if (version !== undefined) return { group: CUSTOM, version };
  throw new Error(versions.length === 0 ? `no custom metrics API (${CUSTOM}) registered` : "no known available metric versions found");
}

/** With its group: "ingresses.networking.k8s.io". */
function resourceOf(catalog: ResourceCatalog, reference: Reference): string {
  const entry = catalog.findByKind(reference.apiVersion ?? "", reference.kind);
  if (entry !== undefined) return qualifiedResource(entry);
  throw new Error(
    `unable to map kind ${[reference.kind, groupOf(reference)].filter(Boolean).join(".")} to resource: ${noMatch(reference)}`,
  );
}

function samplesOf(items: readonly PodMetrics[], resource: string, container: string | undefined): Map<string, Sample> {
  const samples = new Map<string, Sample>();
  for (const { metadata, timestamp, window, containers = [] } of items) {
    const counted = containers.filter(({ name }) => container === undefined || name === container);
    if (counted.length === 0 || counted.some(({ usage }) => usage[resource] === undefined)) continue;
    const value = counted.reduce((sum, { usage }) => sum + milliOf(usage[resource]), 0);
    samples.set(metadata?.name ?? "", {
      value,
      atMs: parseTime(timestamp) ?? 0,
      windowMs: Number(parseDurationNs(window ?? "0")) / 1e6,
    });
  }
  return samples;
}
