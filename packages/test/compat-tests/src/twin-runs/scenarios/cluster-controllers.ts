// The scheduler, and the controllers that are not about workloads.
import { edit, type Fields, type Operation, patch, type Request, remove } from "../scenario.js";
import type { Dice, Family } from "./dice.js";
import { claimSpec, container, create, kinds, labels, ownerOf, pathOf } from "./objects.js";
import { certificateRequest } from "./subresources.js";
import { hold, release } from "./verbs.js";
import { cascade, podMoves, ready, readyNode, reap } from "./workloads.js";

export const pod = (name: string, spec: Fields = {}): Request => create(kinds.pod, name, { metadata: { labels }, spec });
export const requesting = (cpu: string): Fields => ({ containers: [{ ...container, resources: { requests: { cpu } } }] });

export function family(weight: number, operationsOf: (dice: Dice) => Operation[], setup: readonly Request[] = []): Family {
  return { mode: "controllers", weight, generate: (dice) => ({ setup: [readyNode("a"), ...setup], operations: operationsOf(dice) }) };
}

export const services = family(
  2,
  (dice) => {
    const { service, endpoints } = kinds;
    const change = (): Fields =>
      dice.pick<Fields>(
        { selector: null },
        { selector: labels },
        { publishNotReadyAddresses: true },
        { ports: [{ port: 80, targetPort: "http" }] },
        { type: "ExternalName", externalName: "example.com" },
        { trafficDistribution: "PreferClose" },
      );
    const first = (): Request => create(service, "a", { spec: { ...dice.some({ clusterIP: "None" }), ...(dice.chance(0.5) && change()) } });
    const moves = dice.moves(
      5,
      ...podMoves(dice),
      () => patch(pathOf(service), { spec: change() }),
      () => patch(pathOf(service), dice.pick({ spec: change() }, { metadata: { labels: { tier: "front" } } })),
      () => [remove(pathOf(service)), first()],
      () => dice.pick(create(endpoints), remove(pathOf(endpoints))),
    );
    return [first(), ready, ...moves];
  },
  [
    pod("a", {
      nodeName: "$ns-a",
      hostname: "h",
      subdomain: "a",
      containers: [{ ...container, ports: [{ name: "http", containerPort: 8080 }] }],
    }),
    pod("b", { nodeName: "$ns-a" }),
  ],
);

export const garbage = family(2, (dice) => {
  const { configMap } = kinds;
  const owned = (...names: readonly string[]): Fields => ({
    metadata: { ownerReferences: names.map((name) => ({ ...ownerOf(configMap, name), ...dice.some({ blockOwnerDeletion: true }, 0.6) })) },
  });
  const held = (): Fields => (dice.chance(0.35) ? hold : {});
  const path = (): string => pathOf(configMap, dice.pick("a", "a", "b", "c"));
  const graph = [
    create(configMap, "a", held()),
    create(configMap, "b", owned("a"), held()),
    create(configMap, "c", dice.pick(owned("b"), owned("a", "b")), held()),
  ];
  const moves = dice.moves(
    4,
    () => cascade(dice, path()),
    () => cascade(dice, path()),
    () => patch(path(), release),
    () => dice.pick(create(kinds.secret, "a", owned(dice.pick("a", "absent"))), create(kinds.clusterRole, "a", owned("a"))),
  );
  return [...graph, ...moves];
});

export const quotas = family(1, (dice) => {
  const hard = {
    pods: "2",
    ...dice.some({ "requests.cpu": "1", "count/secrets": "1", "services.nodeports": "1", "requests.storage": "1Gi" }, 0.5),
  };
  const name = (): string => dice.pick("a", "b", "c");
  const moves = dice.moves(
    6,
    () => pod(name(), dice.pick({}, requesting("600m"))),
    () => pod(name(), requesting("300m")),
    () =>
      dice.pick(create(kinds.secret, name()), create(kinds.claim, name()), create(kinds.service, name(), { spec: { type: "NodePort" } })),
    () => create(kinds.limitRange),
    () => dice.pick<Operation>({ kubelet: "succeed", pod: 0 }, remove(pathOf(kinds.pod, "$pod(0)"), { gracePeriodSeconds: 0 })),
  );
  return [create(kinds.quota, "a", { spec: dice.chance(0.2) ? { scopes: ["BestEffort"] } : { hard } }), ...moves];
});

export const volumes = family(2, (dice) => {
  const { claim, volume } = kinds;
  const ownClass = { spec: { storageClassName: "$ns-a" } };
  const newClaim = (): Request => create(claim, "a", ownClass, dice.pick({}, {}, ...claim.changes));
  const newVolume = (): Request => create(volume, "a", ownClass, dice.pick({}, {}, ...volume.changes));
  const source = (): Fields =>
    dice.pick(
      { persistentVolumeClaim: { claimName: "a" } },
      { ephemeral: { volumeClaimTemplate: { spec: { ...claimSpec, ...ownClass.spec } } } },
    );
  const moves = dice.moves(
    4,
    () => pod("a", { volumes: [{ name: "data", ...source() }] }),
    () => pod("a", { volumes: [{ name: "data", ...source() }] }),
    () => remove(pathOf(dice.pick(claim, claim, volume, kinds.pod))),
    () => dice.pick(newClaim(), patch(pathOf(claim), claim.changes[0])),
    () => reap,
  );
  const mode = { volumeBindingMode: dice.pick("Immediate", "WaitForFirstConsumer"), allowVolumeExpansion: dice.chance(0.5) };
  return [create(kinds.storageClass, "a", mode), newVolume(), newClaim(), ...moves];
});

export const scheduling = family(
  2,
  (dice) => {
    const apart = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: "slot", labelSelector: { matchLabels: labels } }] };
    const toleration = { key: "k", operator: "Exists", effect: "NoExecute", ...dice.some({ tolerationSeconds: 0 }) };
    const spec = (): Fields => ({
      ...requesting(dice.pick("500m", "1500m", "1500m", "3")),
      ...dice.some({ priorityClassName: "$ns-a" }),
      ...dice.some(
        { affinity: { podAntiAffinity: apart }, tolerations: [toleration], schedulingGates: [{ name: "example.com/gate" }] },
        0.2,
      ),
    });
    const node = (): Fields =>
      dice.pick<Fields>(
        { unschedulable: dice.chance(0.6) },
        { taints: null },
        { taints: [{ key: "k", effect: dice.pick("NoSchedule", "NoExecute") }] },
      );
    const moves = dice.moves(
      5,
      () => pod(dice.pick("b", "c", "d"), spec()),
      () => pod(dice.pick("b", "c", "d"), spec()),
      () => patch(pathOf(kinds.node), { spec: node() }),
      () => patch(pathOf(kinds.pod, "$pod(0)"), { spec: { schedulingGates: null } }),
      () => dice.pick(reap, ready),
      () =>
        patch(
          `${pathOf(kinds.node)}/status`,
          { status: { conditions: [{ type: "DiskPressure", status: dice.pick("True", "False") }] } },
          "strategic",
        ),
    );
    return [pod("a", spec()), ...moves];
  },
  [create(kinds.priorityClass)],
);

export const accounts = family(1, (dice) => {
  const token = { type: "kubernetes.io/service-account-token", metadata: { annotations: { "kubernetes.io/service-account.name": "a" } } };
  const rootCA = pathOf(kinds.configMap, "kube-root-ca.crt");
  const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { twin: "$ns" } }] };
  const approval = { status: { conditions: [{ type: dice.pick("Approved", "Denied"), status: "True" }] } };
  const moves = dice.moves(
    4,
    () => create(kinds.secret, "a", token),
    () => remove(pathOf(kinds.serviceAccount, dice.pick("a", "default"))),
    () => dice.pick(remove(rootCA), patch(rootCA, { data: { other: "1" } })),
    () => [
      create(kinds.clusterRole, "a", { rules: null, aggregationRule }),
      create(kinds.clusterRole, "b", { metadata: { labels: { twin: "$ns" } } }),
    ],
    () => [
      create(certificateRequest, "a", { spec: dice.some({ usages: ["server auth"] }) }),
      edit(`${pathOf(certificateRequest)}/approval`, approval),
    ],
  );
  return [create(kinds.serviceAccount), ...moves];
});

/** The controller starts 5 seconds after the deletion, which may fall into any step. So only the end is compared. */
export const namespaceDeletion: Family = {
  mode: "controllers",
  weight: 0.5,
  generate: (dice) => ({
    setup: [
      create(kinds.configMap, "a", dice.pick<Fields>({}, hold)),
      create(dice.pick(kinds.secret, kinds.service, kinds.role)),
      remove("/api/v1/namespaces/$ns"),
    ],
    operations: [{ waitMs: 20_000 }, create(kinds.secret, "late")],
  }),
};
