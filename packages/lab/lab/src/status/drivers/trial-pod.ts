// Diagnoses a running lab by running one real pod, which resolves a name and reaches a Service.
//
// T1. The pod is deleted however the trial ends. A create that is in flight is awaited first, because it may still succeed.
// T2. A finding quotes Kubernetes' own message, and never reads it.
import { type Clock, messageOf, pollUntil } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { type Finding, findingOf, judgeTrialPod, type TrialOptions, trialPodOf } from "../trial-pod.js";

/** A webhook may take 30 s. */
const requestMsMax = 35_000;
const request = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(requestMsMax) });

/** Reports each stage as it ends, up to the first that fails. Rejects when `signal` aborts. */
export async function runTrialPod(
  client: ApiClient,
  options: TrialOptions & { readonly clock: Clock; readonly signal: AbortSignal; readonly timeoutMs: number },
  report: (finding: Finding) => void,
): Promise<void> {
  const name = { namespace: "default", name: options.name };
  const failureOf = (work: Promise<unknown>): Promise<string | undefined> => work.then(() => undefined, messageOf);
  // These are the resources that users encrypt.
  const lists = [resources.secrets, resources.configMaps].map((one) => client.list<object>(one, { limit: 1, ...request() }));
  report(findingOf("objects-unreadable", await failureOf(Promise.all(lists))));
  const refusal = await failureOf(client.create(resources.pods, trialPodOf(options), request()));
  report(findingOf("pod-refused", refusal));
  try {
    if (refusal !== undefined) return;
    const judge = async (isLate: boolean): Promise<Finding[] | undefined> => {
      const fieldSelector = `involvedObject.name=${name.name},type=Warning`;
      const pod = await client.get<corev1.Pod>(resources.pods, name, request());
      const warnings = isLate ? await client.list<corev1.Event>(resources.events, { ...name, fieldSelector, ...request() }) : undefined;
      return judgeTrialPod(pod, options, warnings && { warning: warnings.items.at(-1)?.message });
    };
    const findings = (await pollUntil(() => judge(false), { ...options, intervalMs: 200 })) ?? (await judge(true));
    findings?.forEach(report);
  } finally {
    await client.delete(resources.pods, name, { gracePeriodSeconds: 0, ...request() }).catch((error: unknown) => {
      if (refusal === undefined && !isNotFound(error)) report(findingOf("pod-not-deleted", `${name.name}: ${messageOf(error)}`));
    });
  }
}
