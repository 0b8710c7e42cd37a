// Small clusters in which everything that a scheduler looks at occurs, and often collides. Equal seeds give equal clusters.
import { SeededRandom } from "@lenj/base";
import type { corev1, storagev1 } from "@lenj/proto/k8s";

export interface RawCluster {
  readonly nodes: readonly corev1.Node[];
  /** Those on a node name it. */
  readonly pods: readonly corev1.Pod[];
  readonly namespaces: Readonly<Record<string, Record<string, string>>>;
  readonly claims: readonly corev1.PersistentVolumeClaim[];
  readonly volumes: readonly corev1.PersistentVolume[];
  readonly classes: readonly storagev1.StorageClass[];
}

const zone = "topology.kubernetes.io/zone";
const host = "kubernetes.io/hostname";
const effects = ["NoSchedule", "PreferNoSchedule", "NoExecute"] as const;
export const classes: readonly storagev1.StorageClass[] = [
  { metadata: { name: "local" }, provisioner: "kubernetes.io/no-provisioner", volumeBindingMode: "WaitForFirstConsumer" },
  {
    metadata: { name: "made" },
    provisioner: "example.com/maker",
    volumeBindingMode: "WaitForFirstConsumer",
    allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: ["a", "b"] }] }],
  },
  { metadata: { name: "early" }, provisioner: "example.com/maker", volumeBindingMode: "Immediate" },
];

class Dice {
  readonly #random: SeededRandom;
  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }
  below(limit: number): number {
    return this.#random.below(limit);
  }
  chance(share: number): boolean {
    return this.#random.next() < share;
  }
  pick<T>(list: readonly T[]): T {
    return list[this.#random.below(list.length)] as T;
  }
  maybe<T>(share: number, make: () => T): T | undefined {
    return this.chance(share) ? make() : undefined;
  }
  /** At most `most` of them. */
  some<T>(most: number, make: (position: number) => T): T[] {
    return Array.from({ length: this.below(most + 1) }, (_, position) => make(position));
  }
}

export function randomCluster(seed: number): RawCluster & { readonly waiting: readonly corev1.Pod[] } {
  const dice = new Dice(seed);
  const nodes = Array.from({ length: 1 + dice.below(8) }, (_, position) => randomNode(dice, `n${position}`));
  const volumes = dice.some(4, (position) => randomVolume(dice, `v${position}`));
  const claims = dice.some(5, (position) => randomClaim(dice, `c${position}`, volumes));
  const pods = dice.some(14, (position) => {
    const pod = randomPod(dice, `old${position}`);
    return { ...pod, spec: { ...pod.spec, containers: pod.spec?.containers ?? [], nodeName: dice.pick(nodes).metadata?.name as string } };
  });
  // Of one template, so that what one decision learned can serve the next.
  const template = dice.chance(0.5) ? plainPod(dice) : randomPod(dice, "");
  const waiting = Array.from({ length: 5 }, (_, position) => {
    const pod = dice.chance(0.6) ? template : randomPod(dice, "");
    return { ...pod, metadata: { ...pod.metadata, name: `new${position}`, uid: `new${position}` } };
  });
  return { nodes, pods, waiting, claims, volumes, classes, namespaces: { shop: { team: "x" }, bank: { team: "y" } } };
}

function randomNode(dice: Dice, name: string): corev1.Node {
  return {
    metadata: {
      name,
      labels: {
        ...(dice.chance(0.95) && { [host]: name }),
        ...(dice.chance(0.85) && { [zone]: dice.pick(["a", "b", "c"]) }),
        ...(dice.chance(0.5) && { disk: dice.pick(["ssd", "hdd"]) }),
        ...(dice.chance(0.5) && { size: String(dice.below(5)) }),
      },
    },
    spec: {
      unschedulable: dice.chance(0.1),
      taints: distinct(
        dice.some(dice.chance(0.6) ? 0 : 2, () => ({
          key: dice.pick(["dedicated", "noisy"]),
          value: dice.pick(["", "gpu"]),
          effect: dice.pick(effects),
        })),
        ({ key, effect }) => `${key} ${effect}`,
      ),
    },
    status: {
      allocatable: {
        cpu: dice.pick(["500m", "1", "2", "4"]),
        memory: dice.pick(["512Mi", "1Gi", "4Gi"]),
        pods: dice.pick(["2", "10", "110"]),
        ...(dice.chance(0.5) && { "ephemeral-storage": "1Gi" }),
        ...(dice.chance(0.3) && { "example.com/gpu": dice.pick(["1", "2"]) }),
      },
      images: [
        ...(dice.chance(0.3) ? [{ names: ["web:1"], sizeBytes: 400_000_000 }] : []),
        ...(dice.chance(0.3) ? [{ names: ["job:latest"], sizeBytes: 900_000_000 }] : []),
      ],
    },
  };
}

const podLabels = (dice: Dice): Record<string, string> => ({
  ...(dice.chance(0.8) && { app: dice.pick(["web", "db"]) }),
  ...(dice.chance(0.4) && { tier: dice.pick(["front", "back"]) }),
});

function randomSelector(dice: Dice): NonNullable<corev1.PodAffinityTerm["labelSelector"]> {
  const expression = dice.pick<{ key: string; operator: "Exists" | "DoesNotExist" | "In" | "NotIn"; values?: string[] }>([
    { key: "tier", operator: "Exists" },
    { key: "tier", operator: "DoesNotExist" },
    { key: "app", operator: "In", values: ["web", "db"] },
    { key: "app", operator: "NotIn", values: ["db"] },
  ]);
  return {
    ...(dice.chance(0.7) && { matchLabels: { app: dice.pick(["web", "db"]) } }),
    ...(dice.chance(0.3) && { matchExpressions: [expression] }),
  };
}

function randomPodTerm(dice: Dice): corev1.PodAffinityTerm {
  return {
    topologyKey: dice.pick([zone, host, host, "disk"]),
    labelSelector: randomSelector(dice),
    ...(dice.chance(0.2) && { namespaces: ["bank"] }),
    ...(dice.chance(0.2) && { namespaceSelector: dice.pick([{}, { matchLabels: { team: "x" } }]) }),
  };
}

function randomNodeTerm(dice: Dice): corev1.NodeSelectorTerm {
  return dice.pick<() => corev1.NodeSelectorTerm>([
    () => ({ matchExpressions: [{ key: zone, operator: "In", values: dice.pick([["a"], ["a", "b"]]) }] }),
    () => ({ matchExpressions: [{ key: "disk", operator: dice.pick(["Exists", "DoesNotExist"] as const) }] }),
    () => ({ matchExpressions: [{ key: "size", operator: dice.pick(["Gt", "Lt"] as const), values: ["2"] }] }),
    () => ({ matchExpressions: [{ key: "disk", operator: "NotIn", values: ["hdd"] }] }),
    () => ({ matchFields: [{ key: "metadata.name", operator: "In", values: [dice.pick(["n0", "n1"])] }] }),
  ])();
}

function randomAffinity(dice: Dice): corev1.Affinity {
  const weighted = () => ({ weight: 1 + dice.below(100), podAffinityTerm: randomPodTerm(dice) });
  const podRules = () => ({
    requiredDuringSchedulingIgnoredDuringExecution: dice.some(dice.chance(0.5) ? 0 : 2, () => randomPodTerm(dice)),
    preferredDuringSchedulingIgnoredDuringExecution: dice.some(2, weighted),
  });
  const [near, far, node] = [dice.maybe(0.3, podRules), dice.maybe(0.3, podRules), dice.chance(0.4)];
  return {
    ...(near && { podAffinity: near }),
    ...(far && { podAntiAffinity: far }),
    ...(node && {
      nodeAffinity: {
        ...(dice.chance(0.4) && {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [randomNodeTerm(dice), ...dice.some(1, () => randomNodeTerm(dice))],
          },
        }),
        preferredDuringSchedulingIgnoredDuringExecution: dice.some(2, () => ({
          weight: 1 + dice.below(100),
          preference: randomNodeTerm(dice),
        })),
      },
    }),
  };
}

function randomSpread(dice: Dice): corev1.TopologySpreadConstraint {
  const whenUnsatisfiable = dice.pick(["DoNotSchedule", "ScheduleAnyway"] as const);
  return {
    topologyKey: dice.pick([zone, zone, host, "disk"]),
    maxSkew: 1 + dice.below(2),
    whenUnsatisfiable,
    ...(whenUnsatisfiable === "DoNotSchedule" && dice.chance(0.2) && { minDomains: 3 }),
    ...(dice.chance(0.9) && { labelSelector: randomSelector(dice) }),
    ...(dice.chance(0.2) && { nodeAffinityPolicy: "Ignore" }),
    ...(dice.chance(0.3) && { nodeTaintsPolicy: "Honor" }),
  };
}

function randomContainer(dice: Dice, name: string): corev1.Container {
  const requests = {
    ...(dice.chance(0.7) && { cpu: dice.pick(["50m", "100m", "250m", "1"]) }),
    ...(dice.chance(0.7) && { memory: dice.pick(["64Mi", "256Mi", "1Gi"]) }),
    ...(dice.chance(0.1) && { "ephemeral-storage": dice.pick(["100Mi", "2Gi"]) }),
    ...(dice.chance(0.1) && { "example.com/gpu": "1" }),
  };
  const port = () => ({
    containerPort: 80,
    hostPort: dice.pick([80, 81]),
    protocol: dice.pick(["TCP", "UDP"] as const),
    ...(dice.chance(0.3) && { hostIP: dice.pick(["127.0.0.1", "10.0.0.1"]) }),
  });
  return {
    name,
    image: dice.pick(["web:1", "job", "other:2"]),
    resources: { requests },
    ...(dice.chance(0.15) && { ports: [port()] }),
  };
}

/** One that asks for no more than room, as most do. */
function plainPod(dice: Dice): corev1.Pod {
  return {
    metadata: { name: "", namespace: "shop", labels: podLabels(dice) },
    spec: { priority: 0, containers: [randomContainer(dice, "a")] },
  };
}

function randomPod(dice: Dice, name: string): corev1.Pod {
  const claims = dice.some(dice.chance(0.8) ? 0 : 2, () => `c${dice.below(6)}`);
  const constraints = dice.some(dice.chance(0.6) ? 0 : 2, () => randomSpread(dice));
  return {
    metadata: { name, uid: name, namespace: dice.chance(0.8) ? "shop" : "bank", labels: podLabels(dice) },
    spec: {
      priority: dice.below(3),
      containers: [randomContainer(dice, "a"), ...dice.some(1, () => randomContainer(dice, "b"))],
      initContainers: dice.some(dice.chance(0.7) ? 0 : 2, (position) => ({
        ...randomContainer(dice, `i${position}`),
        ...(dice.chance(0.5) && { restartPolicy: "Always" }),
      })),
      ...(dice.chance(0.1) && { overhead: { cpu: "50m", memory: "16Mi" } }),
      ...(dice.chance(0.1) && { nodeSelector: { disk: "ssd" } }),
      ...(dice.chance(0.5) && { affinity: randomAffinity(dice) }),
      tolerations: dice
        .some(dice.chance(0.5) ? 0 : 2, () => ({
          ...(dice.chance(0.9) ? { key: dice.pick(["dedicated", "noisy", "node.kubernetes.io/unschedulable"]) } : {}),
          ...(dice.chance(0.5) ? { operator: "Exists" } : { operator: "Equal", value: dice.pick(["", "gpu"]) }),
          ...(dice.chance(0.5) && { effect: dice.pick(effects) }),
        }))
        .map((toleration) => (toleration.key === undefined ? { ...toleration, operator: "Exists", value: "" } : toleration)),
      ...(constraints.length > 0 && {
        topologySpreadConstraints: distinct(constraints, (one) => `${one.topologyKey} ${one.whenUnsatisfiable}`),
      }),
      volumes: [...new Set(claims)].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
    },
  } as corev1.Pod;
}

/** The API takes one of a kind. */
function distinct<T>(list: readonly T[], kindOf: (one: T) => string): T[] {
  return [...new Map(list.map((one) => [kindOf(one), one])).values()];
}

function randomVolume(dice: Dice, name: string): corev1.PersistentVolume {
  return {
    metadata: { name, ...(dice.chance(0.4) && { labels: { [zone]: dice.pick(["a", "b", "a__b"]) } }) },
    spec: {
      storageClassName: dice.pick(["local", "made"]),
      accessModes: ["ReadWriteOnce", "ReadWriteOncePod"],
      capacity: { storage: dice.pick(["1Gi", "2Gi"]) },
      ...(dice.chance(0.6) && {
        nodeAffinity: {
          required: { nodeSelectorTerms: [{ matchExpressions: [{ key: host, operator: "In", values: [`n${dice.below(3)}`] }] }] },
        },
      }),
    },
    status: { phase: "Available" },
  };
}

function randomClaim(dice: Dice, name: string, volumes: readonly corev1.PersistentVolume[]): corev1.PersistentVolumeClaim {
  const volume = volumes.length > 0 && dice.chance(0.5) ? dice.pick(volumes) : undefined;
  return {
    metadata: { name, namespace: "shop", annotations: volume ? { "pv.kubernetes.io/bind-completed": "yes" } : {} },
    spec: {
      storageClassName: volume?.spec?.storageClassName ?? dice.pick(["local", "made", "early"]),
      accessModes: [dice.chance(0.2) ? "ReadWriteOncePod" : "ReadWriteOnce"],
      resources: { requests: { storage: "1Gi" } },
      ...(volume?.metadata?.name !== undefined && { volumeName: dice.chance(0.1) ? "gone" : volume.metadata.name }),
    },
    status: { phase: volume ? "Bound" : "Pending" },
  };
}
