// HorizontalPodAutoscaler controller: keeps the number of pods in step with their work.
import { parseLabelSelector, type Selector } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
import { hasChange } from "@lenj/component-base/emulation";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { autoscalingv1, autoscalingv2, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import type { ResourceCatalog } from "../../core/resource-catalog.js";
import { AutoscalerMemory } from "./memory.js";
import { noMatch, readMetric } from "./metrics-reader.js";
import { findRivals } from "./overlaps.js";
import { needsMetrics, type ObservedAutoscaler, planAutoscaler, type ScaleTarget } from "./plan.js";

const CATALOG_AGE_MAX_MS = 30_000;

/** A custom resource may have any text as its selector. */
function parseSelector(text: string): { readonly parsed?: Selector; readonly selectorError?: string } {
  try {
    return text === "" ? {} : { parsed: parseLabelSelector(text) };
  } catch (error) {
    return { selectorError: (error as Error).message };
  }
}

export function createHorizontalPodAutoscaler(context: ControllerContext): Controller {
  const { client, informers, catalog, clock, config, emulation } = context;
  const autoscalers = informers.informer<autoscalingv2.HorizontalPodAutoscaler>(resources.horizontalPodAutoscalers);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const memory = new AutoscalerMemory();
  const settings = {
    syncPeriodMs: config.horizontalPodAutoscalerSyncPeriodMs,
    tolerance: config.horizontalPodAutoscalerTolerance,
    downscaleStabilizationMs: config.horizontalPodAutoscalerDownscaleStabilizationMs,
    cpuInitializationMs: config.horizontalPodAutoscalerCPUInitializationPeriodMs,
    initialReadinessMs: config.horizontalPodAutoscalerInitialReadinessDelayMs,
    emulation,
  };

  autoscalers.addHandler({ onDelete: ({ metadata }) => memory.forgetSelector(metadata?.uid ?? "") });
  const readCatalog = (signal: AbortSignal): Promise<ResourceCatalog> => catalog.read({ maxAgeMs: CATALOG_AGE_MAX_MS, signal });

  /** Without a selector, nothing is read. */
  async function measure(
    { metadata, spec }: autoscalingv2.HorizontalPodAutoscaler,
    selector: string,
    signal: AbortSignal,
  ): Promise<Pick<ObservedAutoscaler, "selectorError" | "pods" | "rivals" | "readings">> {
    const { namespace = "", uid = "" } = metadata ?? {};
    const { parsed, selectorError } = parseSelector(selector);
    if (parsed === undefined) return { selectorError, pods: [], rivals: [], readings: [] };
    memory.onSelector(uid, parsed);
    const selected = pods.lister.list(namespace).filter((pod) => parsed.matches(pod.metadata?.labels));
    const neighbours = autoscalers.lister
      .list(namespace)
      .map((autoscaler) => ({ autoscaler, selector: memory.selectorOf(autoscaler.metadata?.uid ?? "") }));
    const rivals = findRivals(selected, neighbours);
    const scope = { namespace, selector, catalog: await readCatalog(signal), emulation };
    const metrics = rivals.length > 0 ? [] : (spec?.metrics ?? []);
    return { pods: selected, rivals, readings: await Promise.all(metrics.map((metric) => readMetric(client, scope, metric, signal))) };
  }

  async function readTarget({ metadata, spec }: autoscalingv2.HorizontalPodAutoscaler, signal: AbortSignal): Promise<ScaleTarget> {
    const reference = spec?.scaleTargetRef ?? { kind: "", name: "" };
    try {
      const entry = (await readCatalog(signal)).findByKind(reference.apiVersion ?? "", reference.kind);
      if (entry === undefined) return { error: noMatch(reference) };
      const { group, version, resource } = entry;
      const of = { group, version, resource };
      const key = { namespace: metadata?.namespace ?? "", name: reference.name };
      return { resource: of, scale: await client.get<autoscalingv1.Scale>(of, key, { subresource: "scale", signal }) };
    } catch (error) {
      if (signal.aborted) throw error;
      return { error: (error as Error).message };
    }
  }

  return defineController(context, {
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    name: "horizontalpodautoscaler",
    component: "horizontal-pod-autoscaler",
    resource: resources.horizontalPodAutoscalers,
    workers: config.concurrentHorizontalPodAutoscalerSyncs,
    statusFailureReason: "FailedUpdateStatus",
    retryDelay: { baseMs: settings.syncPeriodMs, maxMs: settings.syncPeriodMs },
    watches: [
      // Without the gate HPAGeneration, an autoscaler has no generation, and a change waits for the next period.
      watch(autoscalers, itself, { batchMs: settings.syncPeriodMs }),
      watch(autoscalers, itself, {
        predicate: (before, after) =>
          before === undefined
            ? hasChange("newAutoscalersStartAtOnce", emulation)
            : before.metadata?.generation !== after?.metadata?.generation,
      }),
      watch(pods),
    ],
    observe: async (name, signal) => {
      const object = autoscalers.lister.getByKey(name);
      if (object === undefined) return void memory.forgetHistory(name);
      const target = await readTarget(object, signal);
      const scale = "scale" in target ? target.scale : undefined;
      const current = scale?.spec?.replicas ?? 0;
      const selector = scale !== undefined && needsMetrics({ object, settings }, current) ? (scale.status?.selector ?? "") : "";
      const measured = await measure(object, selector, signal);
      const nowMs = clock.wallMs();
      const history = scale === undefined ? { recommendations: [], rescales: [] } : memory.of(name, current, nowMs);
      return { object, target, ...measured, history, settings, nowMs };
    },
    plan: (observed) => {
      const plan = planAutoscaler(observed);
      const name = objectName(observed.object);
      if (plan.recommendation !== undefined) memory.recommend(name, plan.recommendation, observed.nowMs);
      return {
        ...plan,
        status: (failure, written) => {
          if (failure === undefined && plan.rescale !== undefined && observed.object.spec?.behavior !== undefined)
            memory.onRescaled(name, plan.rescale, observed.nowMs);
          return plan.status?.(failure, written);
        },
      };
    },
  });
}
