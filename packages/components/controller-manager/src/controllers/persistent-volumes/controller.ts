// Binds claims and volumes to each other.
import { claimNamesOf, storageClassOf } from "@lenj/api/volume-matching";
import { compareStrings } from "@lenj/base";
import { isNotFound, objectName, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { planClaim } from "./claim-plan.js";
import { RECYCLER_PREFIX, type Recycling } from "./recycler.js";
import { planVolume } from "./volume-plan.js";

const DEFAULT_CLASS = ["storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"];
const BY_VOLUME = "binder-volume";

export function createPersistentVolumeBinder(context: ControllerContext): Controller {
  const { client, informers } = context;
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const classes = informers.informer<storagev1.StorageClass>(resources.storageClasses);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  claims.addIndex(BY_VOLUME, ({ spec }) => (spec?.volumeName ? [spec.volumeName] : []));
  const component = "persistentvolume-controller";

  const isWaiting = ({ spec, status }: corev1.PersistentVolumeClaim): boolean => !spec?.volumeName && status?.phase !== "Bound";
  const claimNameOf = ({ spec }: corev1.PersistentVolume): string =>
    objectName({ metadata: { namespace: spec?.claimRef?.namespace, name: spec?.claimRef?.name ?? "" } });

  const usersOf = ({ namespace, name }: Pick<corev1.ObjectReference, "namespace" | "name"> = {}): corev1.Pod[] =>
    pods.lister.list(namespace).filter((pod) => !isPodFinished(pod) && claimNamesOf(pod).some(({ claim }) => claim === name));

  const binder = defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    name: "claims",
    component,
    resource: resources.persistentVolumeClaims,
    watches: [
      watch(claims, itself),
      watch(
        volumes,
        (volume) => [
          ...claims.lister.byIndex(BY_VOLUME, objectName(volume)).map(objectName),
          ...(volume.spec?.claimRef === undefined
            ? claims.lister
                .list()
                .filter((claim) => isWaiting(claim) && storageClassOf(claim) === storageClassOf(volume))
                .map(objectName)
            : [claimNameOf(volume)]),
        ],
        { predicate: (_, after) => after?.metadata?.deletionTimestamp === undefined || after.spec?.claimRef !== undefined },
      ),
      watch(classes, () => claims.lister.list().filter(isWaiting).map(objectName)),
      watch(pods),
    ],
    observe: (name) => {
      const object = claims.lister.getByKey(name);
      if (object === undefined) return undefined;
      return {
        object,
        volumes: volumes.lister.list(),
        classNamed: (wanted: string) => classes.lister.get(undefined, wanted),
        defaultClass: defaultClass()?.metadata?.name,
        waitingPods: isWaiting(object)
          ? usersOf(object.metadata)
              .filter((pod) => !pod.spec?.nodeName && !pod.metadata?.deletionTimestamp)
              .map(({ metadata }) => metadata?.name ?? "")
          : [],
      };
    },
    plan: planClaim,
  });

  const phases = defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolume",
    name: "volumes",
    component,
    resource: resources.persistentVolumes,
    watches: [
      watch(volumes, itself),
      watch(claims, (claim) => [
        ...(claim.spec?.volumeName ? [claim.spec.volumeName] : []),
        ...volumes.lister
          .list()
          .filter((volume) => claimNameOf(volume) === objectName(claim))
          .map(objectName),
      ]),
      watch(pods, ({ metadata: { name = "" } = {} }) => (name.startsWith(RECYCLER_PREFIX) ? [name.slice(RECYCLER_PREFIX.length)] : []), {
        predicate: (_, after) => after !== undefined && isPodFinished(after) && after.metadata?.deletionTimestamp === undefined,
      }),
    ],
    observe: async (name, signal) => {
      const object = volumes.lister.getByKey(name);
      if (object === undefined) return undefined;
      const recycling = (): Recycling => ({
        recycler: pods.lister.get("default", RECYCLER_PREFIX + name),
        // The pods of a new PVC with the same name do not use this volume.
        users: claims.lister.getByKey(claimNameOf(object)) === undefined ? usersOf(object.spec?.claimRef) : [],
      });
      return { object, claim: await claimOf(object, signal), recycling };
    },
    plan: planVolume,
  });

  /** The newest of those that are marked. */
  function defaultClass(): storagev1.StorageClass | undefined {
    const marked = classes.lister.list().filter(({ metadata }) => DEFAULT_CLASS.some((name) => metadata?.annotations?.[name] === "true"));
    return marked.sort(
      (a, b) =>
        compareStrings(b.metadata?.creationTimestamp ?? "", a.metadata?.creationTimestamp ?? "") ||
        compareStrings(objectName(a), objectName(b)),
    )[0];
  }

  /** A volume whose claim only a stale cache lacks must not be released: the api-server is asked. */
  async function claimOf(volume: corev1.PersistentVolume, signal: AbortSignal): Promise<corev1.PersistentVolumeClaim | undefined> {
    const { namespace = "", name = "", uid } = volume.spec?.claimRef ?? {};
    if (!uid) return undefined;
    const cached = claims.lister.get(namespace, name);
    if (cached?.metadata?.uid === uid) return cached;
    if (volume.status?.phase === "Released" || volume.status?.phase === "Failed") return undefined;
    try {
      const live = await client.get<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, { namespace, name }, { signal });
      return live.metadata?.uid === uid ? live : undefined;
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  return joinControllers("persistentvolume-binder", [binder, phases]);
}
