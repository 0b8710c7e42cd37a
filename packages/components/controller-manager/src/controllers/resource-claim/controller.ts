// Makes the claims of devices that pods ask for by a template, and gives devices back that nobody uses.
import { ignoring } from "@lenj/base";
import { type GroupVersionResource, isNotFound, objectName, resources } from "@lenj/client";
import { controllerOf, isPodFinished } from "@lenj/client/object-state";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { addControllerIndex } from "../../observe/index-names.js";
import { FINALIZER, planClaim, planPodClaims, resourceClaims } from "./plan.js";

const templatesResource: GroupVersionResource = { ...resourceClaims, resource: "resourceclaimtemplates" };
const BY_CLAIM = "boundResourceClaim";

const asksByTemplate = (pod: corev1.Pod | undefined): boolean =>
  pod?.spec?.resourceClaims?.some(({ resourceClaimTemplateName }) => resourceClaimTemplateName !== undefined) === true;

export function createResourceClaimController(context: ControllerContext): Controller {
  const { informers } = context;
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const claims = informers.informer<resourcev1.ResourceClaim>(resourceClaims);
  const templates = informers.informer<resourcev1.ResourceClaimTemplate>(templatesResource);
  const { ofController } = addControllerIndex(claims);
  pods.addIndex(BY_CLAIM, (pod) => (pod.spec?.nodeName ? claimNamesOf(pod).map((name) => `${pod.metadata?.namespace}/${name}`) : []));
  const named = (namespace: string | undefined, name = ""): string => objectName({ metadata: { namespace, name } });

  const makers = defineController(context, {
    apiVersion: "v1",
    kind: "Pod",
    name: "resource_claim",
    component: "resource_claim",
    resource: resources.pods,
    watches: [
      watch(pods, itself, { predicate: (_, after) => asksByTemplate(after) }),
      watch(claims, (claim) => {
        const owner = controllerOf(claim);
        return owner?.kind === "Pod" ? [named(claim.metadata?.namespace, owner.name)] : [];
      }),
      watch(templates, ({ metadata }) =>
        pods.lister
          .list(metadata?.namespace)
          .filter((pod) => pod.spec?.resourceClaims?.some(({ resourceClaimTemplateName }) => resourceClaimTemplateName === metadata?.name))
          .map(objectName),
      ),
    ],
    observe: (name) => {
      const object = pods.lister.getByKey(name);
      if (object === undefined || !asksByTemplate(object) || object.metadata?.deletionTimestamp !== undefined) return undefined;
      // Its claims have gone, and are not to come again.
      if (isPodFinished(object)) return undefined;
      return {
        object,
        claims: ofController(object.metadata?.uid ?? ""),
        template: (wanted: string) => templates.lister.get(object.metadata?.namespace, wanted),
      };
    },
    plan: planPodClaims,
  });

  /** Names of the claims that were deallocated here, and may still have the finalizer. */
  const released = new Set<string>();
  const keepers = defineController(context, {
    apiVersion: "resource.k8s.io/v1",
    kind: "ResourceClaim",
    name: "resource_claim_release",
    component: "resource_claim",
    resource: resourceClaims,
    watches: [
      watch(claims, itself),
      watch(pods, (pod) => claimNamesOf(pod).map((name) => named(pod.metadata?.namespace, name)), {
        predicate: (_, after) => after === undefined || after.spec?.resourceClaims !== undefined || isPodFinished(after),
      }),
    ],
    observe: async (name, signal) => {
      const object = claims.lister.getByKey(name);
      if (!object?.metadata?.finalizers?.includes(FINALIZER) || object.status?.allocation !== undefined) released.delete(name);
      if (object === undefined) return undefined;
      const { namespace = "" } = object.metadata ?? {};
      // The cache may lack a pod that has just been given the devices.
      const live = new Map<string, corev1.Pod | undefined>();
      for (const { resource, name: user = "" } of object.status?.reservedFor ?? [])
        if (resource === "pods" && pods.lister.get(namespace, user) === undefined)
          live.set(
            user,
            await context.client.get<corev1.Pod>(resources.pods, { namespace, name: user }, { signal }).catch(ignoring(isNotFound)),
          );
      const pod = (wanted: string): corev1.Pod | undefined => pods.lister.get(namespace, wanted) ?? live.get(wanted);
      return { object, pod, boundPods: pods.lister.byIndex(BY_CLAIM, name), isReleased: released.has(name) };
    },
    plan: (observed) => {
      const plan = planClaim(observed);
      if (plan.releases) released.add(objectName(observed.object));
      return plan;
    },
  });
  return joinControllers("resource_claim", [makers, keepers]);
}

function claimNamesOf({ spec, status }: corev1.Pod): string[] {
  const given = (spec?.resourceClaims ?? []).flatMap(({ resourceClaimName }) => resourceClaimName ?? []);
  const extended = status?.extendedResourceClaimStatus?.resourceClaimName ?? [];
  return [...given, ...(status?.resourceClaimStatuses ?? []).flatMap(({ resourceClaimName }) => resourceClaimName ?? [])].concat(extended);
}
