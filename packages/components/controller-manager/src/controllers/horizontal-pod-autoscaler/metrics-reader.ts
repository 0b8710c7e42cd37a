// Asks the metrics APIs for what an autoscaler's metrics name. Failures are readings, too: the plan tells them.
// Source: pkg/controller/podautoscaler/metrics/client.go.
import { compileLabelSelector } from "@lenj/apimachinery";
import type { ApiClient, GroupVersionResource, KubeObject } from "@lenj/client";
import type { autoscalingv2 } from "@lenj/proto/k8s";
import { formatSelectorStruct } from "../../core/selector-text.js";
import { parseTime } from "../../core/time.js";
import { milliOf, type Reading } from "./metrics.js";
import type { Sample } from "./usage.js";

const podMetrics: GroupVersionResource = { group: "metrics.k8s.io", version: "v1beta1", resource: "pods" };
const CUSTOM = { group: "custom.metrics.k8s.io", version: "v1beta2" } as const;
const EXTERNAL = { group: "external.metrics.k8s.io", version: "v1beta1" } as const;
const WINDOW_MS = 60_000;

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
  /** Of the kind that an object metric describes, with its group: "ingresses.networking.k8s.io". */
  readonly resourceOf: (reference: autoscalingv2.CrossVersionObjectReference) => string | undefined;
}

export async function readMetric(
  client: ApiClient,
  { namespace, selector, resourceOf }: MetricScope,
  spec: autoscalingv2.MetricSpec,
  signal: AbortSignal,
): Promise<Reading> {
  try {
    const resource = spec.resource ?? spec.containerResource;
    if (resource !== undefined) {
      const { items } = await client.list<PodMetrics>(podMetrics, { namespace, labelSelector: selector, signal });
      if (items.length === 0) return failed(spec, namespace, "no metrics returned from resource metrics API");
      return { samples: samplesOf(items, resource.name, spec.containerResource?.container) };
    }
    if (spec.external !== undefined) {
      const { name, selector: wanted } = spec.external.metric;
      const of = { ...EXTERNAL, resource: name };
      const { items } = await client.list<ExternalMetricValue>(of, {
        namespace,
        labelSelector: compileLabelSelector(wanted ?? {}).toString(),
        signal,
      });
      if (items.length === 0) return failed(spec, namespace, "no metrics returned from external metrics API");
      return { total: items.reduce((sum, { value }) => sum + milliOf(value), 0) };
    }
    return await readCustom(client, { namespace, selector, resourceOf }, spec, signal);
  } catch (error) {
    if (signal.aborted) throw error;
    const api = spec.external !== undefined ? "external" : (spec.pods ?? spec.object) !== undefined ? "custom" : "resource";
    return failed(spec, namespace, `unable to fetch metrics from ${api} metrics API: ${(error as Error).message}`);
  }
}

/** In the words of pkg/controller/podautoscaler/replica_calculator.go, which people search for. */
function failed(
  { resource, containerResource, pods, object, external }: autoscalingv2.MetricSpec,
  namespace: string,
  cause: string,
): Reading {
  if (pods !== undefined) return { error: `unable to get metric ${pods.metric.name}: ${cause}` };
  if (object !== undefined)
    return {
      error: `unable to get metric ${object.metric.name}: ${object.describedObject.kind} on ${namespace} ${object.describedObject.name}/${cause}`,
    };
  if (external !== undefined)
    return {
      error: `unable to get external metric ${namespace}/${external.metric.name}/${formatSelectorStruct(external.metric.selector)}: ${cause}`,
    };
  return { error: `unable to get metrics for resource ${(resource ?? containerResource)?.name}: ${cause}` };
}

async function readCustom(
  client: ApiClient,
  { namespace, selector, resourceOf }: MetricScope,
  spec: autoscalingv2.MetricSpec,
  signal: AbortSignal,
): Promise<Reading> {
  const metric = (spec.pods ?? spec.object)?.metric;
  if (metric === undefined) throw new Error(`a metric of type ${spec.type} has no source`);
  const described = spec.object?.describedObject;
  const resource = described === undefined ? "pods" : resourceOf(described);
  if (resource === undefined) throw new Error(`no matches for kind ${JSON.stringify(described?.kind)}`);
  const query = {
    ...(described === undefined && { labelSelector: selector }),
    metricLabelSelector: compileLabelSelector(metric.selector ?? {}).toString(),
  };
  // Of namespaces an autoscaler may ask about its own alone, whose metrics stand where those of its objects do.
  const { items = [] } = await (resource === "namespaces"
    ? client.get<MetricValueList>({ ...CUSTOM, resource: "metrics" }, { namespace, name: metric.name }, { query, signal })
    : client.get<MetricValueList>(
        { ...CUSTOM, resource },
        { namespace, name: described?.name ?? "*" },
        { subresource: metric.name, query, signal },
      ));
  if (items.length === 0) return failed(spec, namespace, "no metrics returned from custom metrics API");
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

function samplesOf(items: readonly PodMetrics[], resource: string, container: string | undefined): Map<string, Sample> {
  const samples = new Map<string, Sample>();
  for (const { metadata, timestamp, window, containers = [] } of items) {
    const counted = containers.filter(({ name }) => container === undefined || name === container);
    if (counted.length === 0 || counted.some(({ usage }) => usage[resource] === undefined)) continue;
    const value = counted.reduce((sum, { usage }) => sum + milliOf(usage[resource]), 0);
    const seconds = /^(\d+(?:\.\d+)?)s$/.exec(window ?? "")?.[1];
    samples.set(metadata?.name ?? "", {
      value,
      atMs: parseTime(timestamp) ?? 0,
      windowMs: seconds === undefined ? WINDOW_MS : Number(seconds) * 1000,
    });
  }
  return samples;
}
