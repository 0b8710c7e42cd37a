// HorizontalPodAutoscaler controller: keeps the number of pods in step with their work.
import { parseLabelSelector, type Selector } from "@lenj/apimachinery";
import { qualifiedResource, resources } from "@lenj/client";
import { hasChange } from "@lenj/component-base/emulation";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { autoscalingv1, autoscalingv2, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import type { CatalogEntry } from "../../core/resource-catalog.js";
import { AutoscalerMemory } from "./memory.js";
import { readMetric } from "./metrics-reader.js";
import { findRivals } from "./overlaps.js";
import { planAutoscaler, type ScaleTarget } from "./plan.js";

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

  async function find(reference: autoscalingv2.CrossVersionObjectReference, signal: AbortSignal): Promise<CatalogEntry | undefined> {
    return (await catalog.read({ maxAgeMs: CATALOG_AGE_MAX_MS, signal })).findByKind(reference.apiVersion ?? "v1", reference.kind);
  }

  async function readTarget({ metadata, spec }: autoscalingv2.HorizontalPodAutoscaler, signal: AbortSignal): Promise<ScaleTarget> {
    const reference = spec?.scaleTargetRef ?? { kind: "", name: "" };
    try {
      const entry = await find(reference, signal);
      if (entry === undefined)
        return { error: `no matches for kind "${reference.kind}" in group "${/^(.*)\//.exec(reference.apiVersion ?? "")?.[1] ?? ""}"` };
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
      if (object === undefined) {
        memory.forgetOthers(new Set(autoscalers.lister.list().map(({ metadata }) => metadata?.uid ?? "")));
        return undefined;
      }
      const { namespace = "", uid = "" } = object.metadata ?? {};
      const target = await readTarget(object, signal);
      const selector = "scale" in target ? (target.scale.status?.selector ?? "") : "";
      const { parsed, selectorError } = parseSelector(selector);
      if (parsed !== undefined) memory.onSelector(uid, parsed);
      const names = new Map<autoscalingv2.CrossVersionObjectReference, string>();
      for (const described of (object.spec?.metrics ?? []).flatMap((metric) => metric.object?.describedObject ?? [])) {
        const entry = await find(described, signal);
        if (entry !== undefined) names.set(described, qualifiedResource(entry));
      }
      const scope = {
        namespace,
        selector,
        resourceOf: (described: autoscalingv2.CrossVersionObjectReference) => names.get(described),
      };
      const selected = parsed === undefined ? [] : pods.lister.list(namespace).filter(({ metadata }) => parsed.matches(metadata?.labels));
      const neighbours = autoscalers.lister
        .list(namespace)
        .map((autoscaler) => ({ autoscaler, selector: memory.selectorOf(autoscaler.metadata?.uid ?? "") }));
      const nowMs = clock.wallMs();
      return {
        object,
        target,
        selectorError,
        pods: selected,
        rivals: findRivals(selected, neighbours),
        readings:
          parsed === undefined
            ? []
            : await Promise.all((object.spec?.metrics ?? []).map((metric) => readMetric(client, scope, metric, signal))),
        history: memory.of(uid, "scale" in target ? (target.scale.spec?.replicas ?? 0) : 0, nowMs),
        settings,
        nowMs,
      };
    },
    plan: (observed) => {
      const plan = planAutoscaler(observed);
      const uid = observed.object.metadata?.uid ?? "";
      if (plan.recommendation !== undefined) memory.recommend(uid, plan.recommendation, observed.nowMs);
      return {
        ...plan,
        status: (failure, written) => {
          if (failure === undefined && plan.rescale !== undefined && observed.object.spec?.behavior !== undefined)
            memory.onRescaled(uid, plan.rescale, observed.nowMs);
          return plan.status?.(failure, written);
        },
      };
    },
  });
}
