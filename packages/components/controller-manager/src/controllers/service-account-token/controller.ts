// Token controller: fills Secrets of type kubernetes.io/service-account-token and removes them with their ServiceAccount.
// Source: pkg/controller/serviceaccount/tokens_controller.go.
import { isPathSegmentName } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import { type Informer, isNotFound, objectName, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { LegacyTokenSigner } from "#signing";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { ACCOUNT_NAME, ACCOUNT_UID, planTokenSecret } from "./plan.js";

const TYPE = "kubernetes.io/service-account-token";

export function createTokenController(context: ControllerContext): Controller {
  const { client, config } = context;
  const signer = new LegacyTokenSigner(config.serviceAccountPrivateKey);
  const accounts = context.informers.informer<corev1.ServiceAccount>(resources.serviceAccounts);
  const secrets = context.informers.informer<corev1.Secret>(resources.secrets, { fieldSelector: `type=${TYPE}` });

  /** The cache may not know a new account yet, and a Secret must not be deleted for that. */
  async function liveAccount(
    namespace: string,
    name: string,
    uid: string | undefined,
    signal: AbortSignal,
  ): Promise<corev1.ServiceAccount | undefined> {
    const cached = accounts.lister.get(namespace, name);
    if ((cached !== undefined && (!uid || cached.metadata?.uid === uid)) || name === "") return cached;
    return client.get<corev1.ServiceAccount>(resources.serviceAccounts, { namespace, name }, { signal }).catch(ignoring(isNotFound));
  }

  const secretsOf = ({ metadata }: corev1.ServiceAccount): readonly string[] =>
    secrets.lister
      .list(metadata?.namespace)
      .filter((secret) => secret.metadata?.annotations?.[ACCOUNT_NAME] === metadata?.name)
      .map(objectName);

  const tokens = defineController(context, {
    name: "serviceaccount_tokens_secret",
    component: "serviceaccount-token-controller",
    resource: resources.secrets,
    apiVersion: "v1",
    kind: "Secret",
    workers: config.concurrentServiceAccountTokenSyncs,
    watches: [watch(secrets, itself), watch(accounts, secretsOf, { predicate: (_, after) => after === undefined })],
    observe: async (key, signal) => {
      const object = secrets.lister.getByKey(key);
      if (object === undefined || object.metadata?.deletionTimestamp !== undefined) return undefined;
      const { namespace = "", name = "", annotations = {} } = object.metadata ?? {};
      // client-go sends no request for such a name, so the Secret stays.
      if (isPathSegmentName(annotations[ACCOUNT_NAME] ?? "").length > 0) return undefined;
      const account = await liveAccount(namespace, annotations[ACCOUNT_NAME] ?? "", annotations[ACCOUNT_UID], signal);
      const sign = ({ metadata }: corev1.ServiceAccount): string =>
        signer.sign({ namespace, serviceAccountName: metadata?.name ?? "", serviceAccountUID: metadata?.uid ?? "", secretName: name });
      return { object, account, rootCA: config.rootCA, sign };
    },
    plan: planTokenSecret,
  });
  return joinControllers(tokens.name, [tokens, createReferenceCleaner(context, accounts, secrets)]);
}

/** Removes a deleted token Secret from the `secrets` of its ServiceAccount. A reference to a Secret that has yet to be created stays. */
function createReferenceCleaner(
  context: ControllerContext,
  accounts: Informer<corev1.ServiceAccount>,
  secrets: Informer<corev1.Secret>,
): Controller {
  /** By the Secret's key, until its reference is gone. */
  const deleted = new Map<string, corev1.Secret>();
  secrets.addHandler({ onDelete: (secret) => deleted.set(objectName(secret), secret) });
  return defineController(context, {
    name: "serviceaccount_tokens_service",
    component: "serviceaccount-token-controller",
    resource: resources.serviceAccounts,
    apiVersion: "v1",
    kind: "ServiceAccount",
    watches: [watch(accounts), watch(secrets, itself, { predicate: (_, after) => after === undefined })],
    observe: (key) => {
      const { namespace, name, annotations = {} } = deleted.get(key)?.metadata ?? {};
      const object = accounts.lister.get(namespace, annotations[ACCOUNT_NAME] ?? "");
      const isOwner = !annotations[ACCOUNT_UID] || annotations[ACCOUNT_UID] === object?.metadata?.uid;
      const isListed = object?.secrets?.some((reference) => reference.name === name) === true;
      if (object !== undefined && isOwner && isListed && secrets.lister.getByKey(key) === undefined) return { object, key, name };
      deleted.delete(key);
      return undefined;
    },
    plan: ({ object, name }) => {
      const cleaned = { ...object, secrets: object.secrets?.filter((reference) => reference.name !== name) ?? [] };
      return {
        actions: [{ verb: "update", resource: resources.serviceAccounts, object: cleaned, because: "one of its token Secrets is gone" }],
      };
    },
    onReconciled: ({ key }, { isSuccess }) => {
      if (isSuccess) deleted.delete(key);
    },
  });
}
