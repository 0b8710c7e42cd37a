// Rules that the schema does not show: those of annotations, of fields that depend on each other, and of changes of state.
import { edit, type Fields, patch, post, put, type Request, remove, withQuery } from "../scenario.js";
import type { Dice, Family } from "./dice.js";
import { container, create, kinds, objectOf, pathOf } from "./objects.js";
import { write } from "./verbs.js";

const annotated = (annotations: Fields): Fields => ({ metadata: { annotations } });

function podWithAnnotations(dice: Dice): Fields {
  const text = (): string => dice.pick("runtime/default", "docker/default", "unconfined", "localhost/a", "");
  const profile = (): Fields => dice.pick<Fields>({ type: "RuntimeDefault" }, { type: "Localhost", localhostProfile: dice.pick("a", "b") });
  const securityContext = (): Fields => dice.some({ seccompProfile: profile(), appArmorProfile: profile() }, 0.35);
  const annotations = {
    "seccomp.security.alpha.kubernetes.io/pod": text(),
    "container.seccomp.security.alpha.kubernetes.io/main": text(),
    [`container.apparmor.security.beta.kubernetes.io/${dice.pick("main", "main", "other")}`]: text(),
    "scheduler.alpha.kubernetes.io/tolerations": JSON.stringify([{ key: "k", operator: dice.pick("Exists", "Other") }]),
    "controller.kubernetes.io/pod-deletion-cost": dice.pick("1", "+1"),
  };
  return {
    ...annotated(dice.some(annotations, 0.25)),
    spec: { securityContext: securityContext(), containers: [{ ...container, securityContext: securityContext() }] },
  };
}

export const annotations: Family = {
  mode: "api",
  weight: 1,
  generate(dice) {
    const { pod, node, service, volume, storageClass, configMap } = kinds;
    const name = (): string => dice.pick("a", "b", "c");
    const ofPod = (): Fields => podWithAnnotations(dice)["metadata"] as Fields;
    const ranges = { "service.beta.kubernetes.io/load-balancer-source-ranges": dice.pick("", "192.0.2.0/24, 192.0.2.1/32", "192.0.2.1") };
    const taints = { "scheduler.alpha.kubernetes.io/taints": JSON.stringify([{ key: "k", effect: dice.pick("NoSchedule", "Other") }]) };
    const system = "/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical?dryRun=All";
    const operations = dice.moves(
      8,
      () => create(pod, name(), podWithAnnotations(dice)),
      () => create(pod, name(), podWithAnnotations(dice)),
      () => create(kinds.deployment, name(), { spec: { template: podWithAnnotations(dice) } }),
      () => patch(`${pathOf(pod)}${dice.pick("", "/status")}`, { metadata: ofPod() }),
      () => post(`${pathOf(pod)}/binding`, { metadata: { name: "a", ...ofPod() }, target: { name: "$ns-a" } }),
      () => create(service, name(), annotated(ranges), { spec: dice.some({ type: "LoadBalancer" }, 0.7) }),
      () => create(node, name(), annotated(taints)),
      () => create(volume, name(), annotated({ "volume.beta.kubernetes.io/mount-options": "ro" })),
      () => [create(storageClass), write(dice, pathOf(storageClass), objectOf(storageClass), { parameters: {} })],
      () => [
        create(configMap, "a", { immutable: true }),
        put(pathOf(configMap), objectOf(configMap, "a", { immutable: true, binaryData: {} })),
      ],
      () => dice.pick(remove(system), patch(system, { globalDefault: true })),
    );
    return { setup: [], operations: [create(pod), ...operations] };
  },
};

export const podStates: Family = {
  mode: "api",
  weight: 2,
  generate(dice) {
    const path = pathOf(kinds.pod);
    const amounts = (): Fields => ({
      ...dice.some({ cpu: dice.pick("1", "2"), memory: "64Mi" }, 0.8),
      ...dice.some({ "ephemeral-storage": "1Gi" }, 0.1),
    });
    const resources = (): Fields => dice.pick({ requests: amounts() }, { requests: amounts() }, { limits: amounts() }, {});
    const exitCodes = { operator: dice.pick("In", "NotIn"), values: [1] };
    const restarts = (): Fields =>
      dice.pick<Fields>(
        {},
        {},
        { restartPolicy: dice.pick("Always", "Never", "OnFailure") },
        { restartPolicy: "Never", restartPolicyRules: [{ action: "Restart", exitCodes }] },
      );
    const sized = (): Fields => ({
      containers: [{ ...container, resources: resources() }],
      initContainers: [{ ...container, name: "init", ...dice.some({ resources: resources() }) }],
      ...dice.some({ resources: dice.pick({}, { requests: { cpu: dice.pick("2", "3") } }) }, 0.2),
    });
    const spec = {
      ...sized(),
      restartPolicy: dice.pick("Always", "Never", "OnFailure"),
      containers: [{ ...container, resources: resources(), ...restarts() }],
      initContainers: [{ ...container, name: "init", ...restarts() }],
    };
    const stateOf = (name: string): Fields[] => {
      const state = dice.pick<Fields>({ running: {} }, { terminated: { exitCode: dice.below(2) } });
      return [{ name, state, ...dice.some({ resources: {} }, 0.6) }];
    };
    const status = (): Request =>
      patch(`${path}/status`, { status: { containerStatuses: stateOf("main"), initContainerStatuses: stateOf("init") } });
    const resize = (): Request =>
      dice.pick(patch(`${path}/resize`, { spec: sized() }, "strategic"), edit(`${path}/resize`, { spec: sized() }));
    const debug = (): Request => {
      const empty = dice.some({ ports: [], env: [], resources: dice.pick({}, { limits: {} }) });
      return withQuery(
        edit(`${path}/ephemeralcontainers`, { spec: { ephemeralContainers: [{ ...container, name: "debug", ...empty }] } }),
        "dryRun=All",
      );
    };
    const first = create(kinds.pod, "a", { spec }, dice.some({ status: { qosClass: "Guaranteed" } }, 0.05));
    return { setup: [], operations: [first, ...dice.moves(7, status, status, resize, resize, debug)] };
  },
};
