// Tokens in Secrets that clusters once made for every ServiceAccount: marked as invalid when nobody uses them, and deleted when nobody
// has missed them. Those that somebody made by hand stay.
// Source: pkg/controller/serviceaccount/legacy_serviceaccount_token_cleaner.go; KEP-2799.
import { ignoring } from "@lenj/base";
import { isNotFound, resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { parseTime } from "../../core/time.js";

const TYPE = "kubernetes.io/service-account-token";
const LAST_USED = "kubernetes.io/legacy-token-last-used";
const INVALID_SINCE = "kubernetes.io/legacy-token-invalid-since";
const TRACKING = { namespace: "kube-system", name: "kube-apiserver-legacy-service-account-token-tracking" };
const dayMs = 86_400_000;

export interface ObservedLegacyToken {
  readonly object: corev1.Secret;
  /** Its account names it: nobody made it by hand. */
  readonly isAutomatic: boolean;
  readonly isInUse: boolean;
  /** From when on uses are known; undefined: they are not. */
  readonly trackedSinceMs: number | undefined;
  readonly periodMs: number;
  readonly nowMs: number;
}

export function createLegacyTokenCleaner(context: ControllerContext): Controller {
  const { client, clock, config } = context;
  const accounts = context.informers.informer<corev1.ServiceAccount>(resources.serviceAccounts);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const secrets = context.informers.informer<corev1.Secret>(resources.secrets, { fieldSelector: `type=${TYPE}` });
  const trackedSince = async (signal: AbortSignal): Promise<number | undefined> => {
    const map = await client.get<corev1.ConfigMap>(resources.configMaps, TRACKING, { signal }).catch(ignoring(isNotFound));
    return parseTime(map?.data?.["since"]);
  };
  const secretsOf = ({ metadata, secrets: named = [] }: corev1.ServiceAccount): string[] =>
    named.map(({ name }) => `${metadata?.namespace}/${name}`);
  return defineController(context, {
    apiVersion: "v1",
    kind: "Secret",
    name: "legacy_token_cleaner",
    component: "legacy-service-account-token-cleaner",
    resource: resources.secrets,
    watches: [watch(secrets, itself), watch(accounts, secretsOf), watch(pods)],
    observe: async (key, signal) => {
      const object = secrets.lister.getByKey(key);
      if (object === undefined || object.metadata?.deletionTimestamp !== undefined) return undefined;
      const { namespace = "", name = "", annotations = {} } = object.metadata ?? {};
      const account = accounts.lister.get(namespace, annotations["kubernetes.io/service-account.name"] ?? "");
      const isAutomatic =
        [undefined, "", account?.metadata?.uid].includes(annotations["kubernetes.io/service-account.uid"]) &&
        (account?.secrets ?? []).some((reference) => reference.name === name);
      // Nobody asks about tokens that stay anyway.
      if (!isAutomatic) return undefined;
      return {
        object,
        isAutomatic,
        nowMs: clock.wallMs(),
        periodMs: config.legacyTokenCleanUpPeriodMs,
        isInUse: pods.lister.list(namespace).some(({ spec }) => namesSecret(spec, name)),
        trackedSinceMs: await trackedSince(signal),
      };
    },
    plan: planLegacyToken,
  });
}

/** Each field of a pod that names a Secret has "secret" in its own name, or in that of the object around it. */
function namesSecret(value: unknown, name: string, isReference = false): boolean {
  if (typeof value !== "object" || value === null) return isReference && value === name;
  return Object.entries(value).some(([key, inner]) =>
    namesSecret(inner, name, /secret/i.test(key) || (isReference && /^(name|\d+)$/.test(key))),
  );
}

export function planLegacyToken({ object, isAutomatic, isInUse, trackedSinceMs, periodMs, nowMs }: ObservedLegacyToken): Plan {
  const { labels = {}, creationTimestamp } = object.metadata ?? {};
  const tomorrow: Plan = { requeueAfterMs: dayMs };
  const usedMs = labels[LAST_USED] === undefined ? 0 : Date.parse(labels[LAST_USED]);
  // A day that cannot be read may have been yesterday.
  if (!isAutomatic || isInUse || trackedSinceMs === undefined || Number.isNaN(usedMs)) return tomorrow;
  const isOld = (ms: number): boolean => ms + periodMs < nowMs;
  // A date stands for any time of its day.
  const isOldDay = (ms: number): boolean => isOld(ms + dayMs - 1);
  if (!isOldDay(trackedSinceMs) || !isOldDay(usedMs) || !isOld(parseTime(creationTimestamp) ?? nowMs)) return tomorrow;
  const resource = resources.secrets;
  const invalidMs = Date.parse(labels[INVALID_SINCE] ?? "");
  if (Number.isNaN(invalidMs)) {
    const body = { metadata: { labels: { [INVALID_SINCE]: new Date(nowMs).toISOString().slice(0, 10) } } };
    return {
      ...tomorrow,
      actions: [{ verb: "patch", type: "merge", resource, object, body, because: "its token was not used during the clean-up period" }],
    };
  }
  if (!isOldDay(invalidMs)) return tomorrow;
  return { actions: [{ verb: "delete", resource, object, because: "its token was not used since it was invalidated" }] };
}
