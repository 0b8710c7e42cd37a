// The subresources other than status, and the requests that admission plugins and authorizers decide.
import { edit, type Fields, get, patch, post, put, type Request, remove } from "../scenario.js";
import type { Dice, Family, Move } from "./dice.js";
import { container, create, type Kind, kinds, labels, nameOf, pathOf } from "./objects.js";
import { deleteOptions, deletion, hold, metadataChange, release, sometimesDry, verbMoves, write } from "./verbs.js";

const pod = pathOf(kinds.pod);
const identityOf = (kind: Kind): Fields => ({ apiVersion: kind.apiVersion, kind: kind.kind, metadata: { name: nameOf(kind) } });
const resources = (cpu: string): Fields => ({ requests: { cpu, memory: "64Mi" }, limits: { cpu, memory: "64Mi" } });

export function eviction(name: string, options?: Fields): Request {
  const body = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name }, ...(options !== undefined && { deleteOptions: options }) };
  return post(`${pathOf(kinds.pod, name)}/eviction`, body);
}

export function scaleMoves(dice: Dice, kind: Kind): Move[] {
  const path = `${pathOf(kind)}/scale`;
  const identity = { apiVersion: "autoscaling/v1", kind: "Scale", metadata: { name: "a" } };
  const change = (): Fields => ({
    spec: { replicas: dice.pick(0, 2, 5, -1) },
    ...dice.some({ metadata: { labels }, status: { replicas: 9 } }, 0.15),
  });
  const scale = (): Request => write(dice, path, identity, change());
  return [() => get(path), scale, scale, () => put(path, { ...change(), ...identity })];
}

export const scale: Family = {
  mode: "api",
  weight: 2,
  generate(dice) {
    const kind = dice.pick(kinds.deployment, kinds.replicaSet, kinds.statefulSet, kinds.replicationController);
    const other: Move = () => dice.moves(1, ...verbMoves(dice, kind));
    return { setup: [], operations: [create(kind, "a", metadataChange(dice)), ...dice.moves(7, ...scaleMoves(dice, kind), other, other)] };
  },
};

export const pods: Family = {
  mode: "api",
  weight: 5,
  generate(dice) {
    const spec = {
      containers: [{ ...container, ...dice.some({ resources: resources("100m") }, 0.7) }],
      ...dice.some({ nodeName: "$ns-a" }, 0.6),
      ...dice.some({ terminationGracePeriodSeconds: dice.pick(0, 300), schedulingGates: [{ name: "example.com/gate" }] }, 0.12),
    };
    const status = (): Fields => ({
      phase: dice.pick("Running", "Running", "Succeeded", "Failed", "Pending"),
      conditions: [{ type: "Ready", status: dice.pick("True", "True", "False") }],
    });
    const binding = (): Fields => ({
      apiVersion: "v1",
      kind: "Binding",
      metadata: {
        name: "a",
        ...dice.some({ annotations: { bound: "yes" }, labels: { bound: "yes" }, uid: `$uid(${pod})`, resourceVersion: "1" }, 0.2),
      },
      target: { kind: dice.pick("Node", "Node", "Pod"), name: "$ns-a" },
    });
    const debug = (): Fields => ({ name: dice.pick("debug", "debug", "main"), image: dice.pick("sh:1", "sh:2") });
    const evict = (): Request => sometimesDry(dice, eviction("a", dice.chance(0.6) ? deleteOptions(dice, pod) : undefined));
    const budget = (name = dice.pick("a", "a", "b")): Request[] => [
      create(kinds.budget, name, { spec: dice.some({ unhealthyPodEvictionPolicy: "AlwaysAllow" }) }),
      // An eviction that waits for the status of a PodDisruptionBudget takes seconds.
      patch(`${pathOf(kinds.budget, name)}/status`, {
        status: {
          observedGeneration: 1,
          disruptionsAllowed: dice.below(2),
          currentHealthy: dice.below(3),
          desiredHealthy: 1,
          expectedPods: 2,
        },
      }),
    ];
    const moves = dice.moves(
      8,
      () => patch(`${pod}/status`, { status: status() }, "strategic"),
      () => sometimesDry(dice, post(dice.pick(`${pod}/binding`, "/api/v1/namespaces/$ns/bindings"), binding())),
      evict,
      evict,
      budget,
      () =>
        write(dice, `${pod}/resize`, identityOf(kinds.pod), {
          spec: { containers: [{ ...container, resources: resources(dice.pick("200m", "1")) }] },
        }),
      () => write(dice, `${pod}/ephemeralcontainers`, identityOf(kinds.pod), { spec: { ephemeralContainers: [debug()] } }),
      () => get(`${pod}/${dice.pick("status", "resize", "ephemeralcontainers", "eviction")}`),
      () => patch(pod, metadataChange(dice)),
      () => deletion(dice, pod),
    );
    const first = create(kinds.pod, "a", { metadata: { labels }, spec }, dice.chance(0.4) ? metadataChange(dice) : {});
    const running = patch(`${pod}/status`, { status: status() }, "strategic");
    return {
      setup: dice.chance(0.5) ? [create(kinds.node, "a", { metadata: { labels: { "topology.kubernetes.io/zone": "z" } } })] : [],
      operations: [first, running, ...moves],
    };
  },
};

export const namespaces: Family = {
  mode: "api",
  weight: 1,
  generate(dice) {
    const path = "/api/v1/namespaces/$ns";
    const identity = { apiVersion: "v1", kind: "Namespace", metadata: { name: "$ns" } };
    const change = (): Fields =>
      dice.pick<Fields>(
        hold,
        release,
        { spec: { finalizers: dice.pick([], ["example.com/a"]) } },
        { status: { phase: dice.pick("Active", "Terminating") } },
      );
    const operations = dice.moves(
      7,
      () => deletion(dice, path),
      () => deletion(dice, path),
      () => write(dice, dice.pick(path, `${path}/status`), identity, change()),
      () => sometimesDry(dice, put(`${path}/finalize`, { ...identity, spec: { finalizers: dice.pick([], ["example.com/a"]) } })),
      () => get(path),
    );
    return { setup: [], operations };
  },
};

export const access: Family = {
  mode: "api",
  weight: 2,
  generate(dice) {
    const asUser = (request: Request): Request => ({ ...request, headers: { ...request.headers, "impersonate-user": "$ns-user" } });
    const bound = (kind: Kind): Fields => ({
      apiVersion: "v1",
      kind: kind.kind,
      name: nameOf(kind),
      ...dice.some({ uid: `$uid(${pathOf(kind)})` }),
    });
    const token = (): Request => {
      const boundObjectRef = bound(dice.pick(kinds.pod, kinds.secret, kinds.node, kinds.configMap));
      const spec = dice.some({ audiences: ["vault"], expirationSeconds: dice.pick(60, 600, 7200), boundObjectRef }, 0.5);
      return sometimesDry(dice, post(`${pathOf(kinds.serviceAccount, dice.pick("default", "default", "a"))}/token`, { spec }));
    };
    const resourceAttributes = { namespace: "$ns", verb: dice.pick("get", "delete"), resource: "pods" };
    const reviews = "/apis/authorization.k8s.io/v1";
    const rules = [
      { apiGroups: ["", "rbac.authorization.k8s.io"], resources: ["pods", "roles", "rolebindings"], verbs: ["get", "create"] },
    ];
    const moves = dice.moves(
      7,
      token,
      token,
      () => create(dice.pick(kinds.serviceAccount, kinds.secret, kinds.node)),
      () =>
        post(`${reviews}/${dice.pick("", "namespaces/$ns/local")}subjectaccessreviews`, { spec: { user: "$ns-user", resourceAttributes } }),
      () => asUser(post(`${reviews}/selfsubjectaccessreviews`, { spec: { resourceAttributes } })),
      () => asUser(post("/apis/authentication.k8s.io/v1/selfsubjectreviews", {})),
      () => post("/apis/authentication.k8s.io/v1/tokenreviews", { metadata: { name: "$ns" }, spec: { token: "none" } }),
      () => asUser(dice.pick(get(pod), remove(pod), eviction("a"), create(kinds.role, "b"), create(kinds.roleBinding, "b"))),
      () => asUser(create(kinds.role, "c", { rules: [{ apiGroups: [""], resources: ["secrets"], verbs: ["list"] }] })),
    );
    const setup = [
      create(kinds.role, "a", { rules }),
      create(kinds.roleBinding),
      create(kinds.pod, "a", { spec: dice.some({ nodeName: "$ns-a" }, 0.5) }),
    ];
    return { setup, operations: moves };
  },
};

const signingRequest =
  "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlISU1IRUNBUUF3RHpFTk1Bc0dBMVVFQXd3RWRIZHBiakJaTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSApBMElBQks1U2pBd0FJcmdaVWRTRzJ4eFFFVzk4dDVIZ3gza2VVdGcvNy84K0l6SFVobDZqMXl6dGlZYkwzOW5TCkRWWkJwZnJKR21ibHV3dk83OFF4eXh1K3JDK2dBREFLQmdncWhrak9QUVFEQWdOSEFEQkVBaUE2YUVRbEVxSmYKOE01clJWOHIzYVF2SDRKL3N2aWdDKytzWFF0cUdVRlNFQUlnQTRaTjNzR0NDK24wSkx4VHRSazNwdVFjL0FXTwpnR3dOZ0d6VUpCdG5KNFE9Ci0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=";

/** A server would fill in the current time, and a repeated write would then change the object only after a second has passed. */
const times = { lastUpdateTime: "2020-01-01T00:00:00Z", lastTransitionTime: "2020-01-01T00:00:00Z" };

export const certificateRequest: Kind = {
  apiVersion: "certificates.k8s.io/v1",
  kind: "CertificateSigningRequest",
  plural: "certificatesigningrequests",
  isClusterScoped: true,
  base: { spec: { request: signingRequest, signerName: "kubernetes.io/kube-apiserver-client", usages: ["client auth"] } },
  changes: [{ spec: { expirationSeconds: 600 } }, { spec: { username: "other" } }],
  status: { conditions: [{ type: "Failed", status: "True", ...times }] },
};

export const certificates: Family = {
  mode: "api",
  weight: 1,
  generate(dice) {
    const path = pathOf(certificateRequest);
    const condition = (): Fields => ({
      type: dice.pick("Approved", "Approved", "Denied", "Failed"),
      status: dice.pick("True", "True", "False"),
      ...times,
    });
    const status = (): Fields => ({ status: { conditions: Array.from({ length: dice.pick(0, 1, 1, 2) }, condition) } });
    const moves = dice.moves(
      6,
      () => write(dice, `${path}/${dice.pick("approval", "approval", "status")}`, identityOf(certificateRequest), status()),
      () => edit(`${path}/approval`, status()),
      () => dice.moves(1, ...verbMoves(dice, certificateRequest)),
    );
    return { setup: [], operations: [create(certificateRequest), ...moves] };
  },
};
