// The controllers that look after nodes, abandoned pods, certificates, roles and hand-written Endpoints.
import { edit, type Fields, type Operation, patch, type Request, remove } from "../scenario.js";
import { family, pod } from "./cluster-controllers.js";
import type { Family } from "./dice.js";
import { claimSpec, create, kinds, pathOf } from "./objects.js";
import { certificateRequest } from "./subresources.js";
import { hold } from "./verbs.js";
import { ready, readyNode, reap } from "./workloads.js";

const condition = (type: string, status: string): Request =>
  patch(`${pathOf(kinds.node)}/status`, { status: { conditions: [{ type, status }] } }, "strategic");
const onNode = { nodeName: "$ns-a" };

export const taints = family(
  1,
  (dice) => {
    const toleration = (): Fields => ({
      operator: "Exists",
      effect: "NoExecute",
      ...dice.some({ key: "k" }, 0.6),
      ...dice.some({ tolerationSeconds: dice.pick(0, 900, 900) }, 0.7),
    });
    const resident = (name: string): Request => pod(name, { ...onNode, tolerations: dice.pick([], [toleration()], [toleration()]) });
    const keys = (): string[] => dice.pick([], ["k"], ["k"], ["k", "other"]);
    const moves = dice.moves(
      3,
      () => patch(pathOf(kinds.node), { spec: { taints: keys().map((key) => ({ key, effect: "NoExecute" })) } }),
      () => dice.pick<Operation>(reap, remove(pathOf(kinds.pod, "b"), { gracePeriodSeconds: 0 }), resident("c")),
      () => condition(dice.pick("MemoryPressure", "PIDPressure", "NetworkUnavailable"), dice.pick("True", "True", "False")),
    );
    // A second outage would wait for the eviction rate.
    const outage = [condition("Ready", dice.pick("False", "Unknown")), condition("Ready", dice.pick("False", "Unknown", "True"))];
    return [resident("a"), resident("b"), ready, ...moves, ...(dice.chance(0.5) ? outage : [])];
  },
  // In a zone of its own, the node shares no eviction rate.
  [patch(pathOf(kinds.node), { metadata: { labels: { "topology.kubernetes.io/zone": "$ns", "kubernetes.io/os": "linux" } } })],
);

/** The collector has a period of 20 seconds and a quarantine of 40, so only the end is compared. */
export const abandonedPods: Family = {
  mode: "controllers",
  weight: 0.2,
  generate(dice) {
    const held = (name: string, spec: Fields): Request => create(kinds.pod, name, { spec }, dice.pick<Fields>(hold, hold, {}));
    const taints = [{ key: "node.kubernetes.io/out-of-service", effect: "NoSchedule" }];
    const setup = [
      readyNode("a", { spec: { taints } }, dice.pick<Fields>({}, { status: { conditions: null } })),
      held("unplaced", { schedulerName: "absent" }),
      held("stranded", onNode),
      held("orphan", { nodeName: "$ns-absent" }),
      ...["unplaced", "stranded"].map((name) => remove(pathOf(kinds.pod, name))),
    ];
    return { setup, operations: [{ waitMs: 85_000 }] };
  },
};

export const signing = family(0.5, (dice) => {
  const signer = dice.pick("kube-apiserver-client", "kube-apiserver-client-kubelet", "kubelet-serving", "other");
  const usages = dice.pick(["client auth"], ["digital signature", "client auth"], ["digital signature", "server auth"]);
  const spec = { signerName: `kubernetes.io/${signer}`, usages, ...(dice.chance(0.6) && { request: nodeRequest }) };
  const conditions = [{ type: dice.pick("Approved", "Approved", "Denied"), status: "True" }];
  return [create(certificateRequest, "a", { spec }), edit(`${pathOf(certificateRequest)}/approval`, { status: { conditions } })];
});

/** For the subject O=system:nodes, CN=system:node:twin. */
const nodeRequest =
  "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIdU1JR1VBZ0VBTURJeEZUQVRCZ05WQkFvTURITjVjM1JsYlRwdWIyUmxjekVaTUJjR0ExVUVBd3dRYzNsegpkR1Z0T201dlpHVTZkSGRwYmpCWk1CTUdCeXFHU000OUFnRUdDQ3FHU000OUF3RUhBMElBQks5cTYyS205Si9DCmdTUkhieGdqc0lVZFpuL1dIYm5OSzg2and2MlZWL0hnYjdXNEdPRytaU1pITVVXYkZSaTBYUmtWYjd0TXpqOHcKYzBwZHB1MU9xcW1nQURBS0JnZ3Foa2pPUFFRREFnTkpBREJHQWlFQTk1RTBJYmQ5TnFOZXBDRVduN3FVV01FQwp3VFZQUy94R3h4Szl1VFk2MDlZQ0lRQ1haRGM4bzJoZ3BTUGs3MVB5OUFVMDQwd1NkbldwclhBVXZtRklpcGtGCnFBPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==";

export const aggregation = family(0.5, (dice) => {
  const { clusterRole } = kinds;
  const metadata = (): Fields => ({ labels: { twin: dice.pick("$ns-x", "$ns-x", "$ns-y") } });
  const rules = (): Fields[] => dice.pick(["get"], ["list"], ["list", "get"]).map((verb) => ({ nonResourceURLs: ["/a"], verbs: [verb] }));
  const clusterRoleSelectors = dice.pick(["x"], ["y", "x"]).map((one) => ({ matchLabels: { twin: `$ns-${one}` } }));
  const part = (): string => pathOf(clusterRole, dice.pick("b", "c"));
  const moves = dice.moves(
    3,
    () => patch(part(), dice.pick<Fields>({ metadata: metadata() }, { rules: rules() })),
    () => dice.pick(remove(part()), patch(pathOf(clusterRole), { rules: rules() })),
  );
  const parts = ["c", "b"].map((name) => create(clusterRole, name, { metadata: metadata(), rules: rules() }));
  return [...parts, create(clusterRole, "a", { metadata: metadata(), aggregationRule: { clusterRoleSelectors } }), ...moves];
});

export const mirroring = family(1, (dice) => {
  const { service, endpoints } = kinds;
  const subset = (): Fields => ({
    [dice.pick("addresses", "addresses", "notReadyAddresses")]: [
      { ip: dice.pick("192.0.2.1", "192.0.2.2", "2001:db8::1"), ...dice.some({ hostname: "h", nodeName: "$ns-a" }) },
    ],
    ports: dice.pick<unknown>(
      null,
      [{ port: 80 }],
      [{ port: 80 }],
      [80, 81].map((port) => ({ name: `p${port}`, port })),
    ),
  });
  const subsets = (): Fields => ({ subsets: Array.from({ length: dice.below(3) }, subset) });
  const skip = (): Fields => ({ labels: { "endpointslice.kubernetes.io/skip-mirror": dice.pick("true", "false") } });
  const moves = dice.moves(
    4,
    () => patch(pathOf(endpoints), subsets()),
    () => patch(pathOf(endpoints), { metadata: dice.pick(skip(), { annotations: { note: "n" } }) }),
    () =>
      dice.pick(
        patch(pathOf(service), { spec: { selector: dice.pick(null, { app: "web" }) } }),
        remove(pathOf(dice.pick(service, endpoints))),
      ),
  );
  return [create(service, "a", { spec: { selector: null } }), create(endpoints), ...moves];
});

export const ephemeralVolumes = family(0.5, (dice) => {
  const spec = { ...claimSpec, storageClassName: "$ns-a" };
  const volumeClaimTemplate = { spec, ...dice.some({ metadata: { labels: { a: "b" }, annotations: { c: "d" } } }, 0.5) };
  const user = pod("a", { volumes: [{ name: "data", ephemeral: { volumeClaimTemplate } }], ...dice.some(onNode, 0.5) });
  const moves = dice.moves(
    3,
    () => remove(pathOf(kinds.claim, "a-data")),
    () => remove(pathOf(kinds.pod), dice.some({ propagationPolicy: dice.pick("Orphan", "Foreground") }, 0.5)),
    () => dice.pick<Operation>(reap, user),
  );
  return [...(dice.chance(0.3) ? [create(kinds.claim, "a-data", { spec })] : []), user, ...moves];
});
