// How a kubelet starts, restarts, probes and stops the containers of a pod.
import { type Fields, type Operation, patch, post, remove } from "../scenario.js";
import type { Dice } from "./dice.js";
import { changeImage, container, createPod, exit, images, logs, onNodes, podPath, restartPolicy, run, touch } from "./scripted-pods.js";

const sidecar = { restartPolicy: "Always" };
const shell = (script: string): Fields => ({ exec: { command: ["sh", "-c", script] } });

function restartRules(dice: Dice, probability: number): Fields {
  if (!dice.chance(probability)) return {};
  const exitCodes = { operator: dice.pick("In", "In", "NotIn"), values: dice.pick([42], [0, 42]) };
  const restartPolicyRules = [{ action: dice.pick("Restart", "RestartAllContainers"), exitCodes }];
  return { restartPolicy: dice.pick("Never", "Never", "OnFailure"), ...dice.some({ restartPolicyRules }, 0.8) };
}

function deletion(dice: Dice): Operation[] {
  const graceful = (gracePeriodSeconds: number): Operation => remove(podPath, { gracePeriodSeconds });
  return dice.pick<Operation[]>(
    [remove(podPath)],
    [remove(podPath)],
    [graceful(dice.pick(0, 1, 10))],
    [remove(podPath, { propagationPolicy: "Foreground" })],
    [post(`${podPath}/eviction`, { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: "a" } })],
    [patch(podPath, { spec: { activeDeadlineSeconds: 1 } })],
  );
}

export const restarts = onNodes(3, (dice) => {
  const names = dice.pick(["app"], ["web", "app"]);
  const policy = dice.some({ terminationMessagePolicy: "FallbackToLogsOnError", terminationMessagePath: "/tmp/message" });
  const message = (): string => dice.pick(":", ":", `echo bye > ${policy["terminationMessagePath"] ?? "/dev/termination-log"}`);
  const end = (): Operation => exit(dice.pick("app", ...names), dice.pick(0, 1, 42), message());
  const containers = names.map((name) => container(name, { ...policy, ...restartRules(dice, 0.4) }));
  const moves = dice.moves(
    3,
    end,
    end,
    end,
    () => [end(), logs("app", "previous=true")],
    () => changeImage("containers", "app"),
  );
  return {
    setup: [],
    operations: [createPod({ restartPolicy: restartPolicy(dice), containers }), ...moves, logs("app"), ...deletion(dice)],
  };
});

export const backOffs = onNodes(1, (dice) => {
  const list = dice.pick("containers", "containers", "initContainers");
  const fields = list === "initContainers" ? dice.some(sidecar, 0.5) : {};
  const spec = { restartPolicy: dice.pick("Always", "OnFailure"), containers: [container("other")], [list]: [container("app", fields)] };
  const waiting = dice.pick<Operation[]>([], [touch("1")], [changeImage(list, "app")], deletion(dice));
  const operations = [createPod(spec), exit("app", 1), exit("app", 2), { until: "BackOff" }, logs("app", "previous=true"), ...waiting];
  return { setup: [], operations: [...operations, ...(waiting.length === 0 ? [{ waitMs: 0 }, exit("app", 3)] : [])] };
});

export const initContainers = onNodes(3, (dice) => {
  const inits = ["one", "two", "three"].slice(0, 1 + dice.below(3)).map((name) => ({ name, isSidecar: dice.chance(0.5) }));
  const spec = {
    restartPolicy: restartPolicy(dice),
    initContainers: inits.map(({ name, isSidecar }) => container(name, isSidecar ? sidecar : restartRules(dice, 0.3))),
    containers: [container("app", restartRules(dice, 0.3))],
  };
  const finish = inits.flatMap(({ name, isSidecar }) => (isSidecar ? [] : [exit(name, 0)]));
  const name = (): string => dice.pick(...inits).name;
  const moves = dice.moves(
    2,
    () => exit(name(), dice.pick(0, 1, 42)),
    () => exit("app", dice.pick(0, 1, 42)),
    () => changeImage("initContainers", name()),
    () => logs(dice.pick("app", name())),
  );
  const done = dice.chance(0.6) ? finish.length : dice.below(finish.length + 1);
  return { setup: [], operations: [createPod(spec), ...finish.slice(0, done), ...moves, ...deletion(dice)] };
});

export const probes = onNodes(2, (dice) => {
  const kind = dice.pick("readiness", "liveness", "startup");
  const isSidecar = dice.chance(0.3);
  const period = { periodSeconds: 3, timeoutSeconds: 30, failureThreshold: kind === "startup" ? 100 : 1 };
  const grace = kind === "readiness" ? {} : dice.some({ terminationGracePeriodSeconds: 1 }, 0.5);
  // Each container has its own /tmp, so a restarted one is healthy. The delay covers the start of its shell.
  const check = `echo checked; test ${kind === "liveness" ? "!" : ""} -e /tmp/changed`;
  const fields = { [`${kind}Probe`]: { ...shell(check), ...period, ...grace }, ...(isSidecar && sidecar) };
  const probed = container("app", fields, { term: dice.pick("exit", "fail", "ignore") });
  const containers = isSidecar ? { initContainers: [probed], containers: [container("other")] } : { containers: [probed] };
  const create = createPod({ restartPolicy: restartPolicy(dice), terminationGracePeriodSeconds: 10, ...containers });
  const change = run("app", "touch /tmp/changed");
  const operations: Operation[] =
    kind === "liveness"
      ? [create, change, { until: "app=running/1|Succeeded|Failed" }]
      : [create, { until: "Unhealthy" }, change, { until: " Ready=True" }];
  return { setup: [], operations: [...operations, ...deletion(dice)] };
});

export const failingProbes = onNodes(1, (dice) => {
  const handler = dice.pick<Fields>(
    { httpGet: { port: 81, path: "/ready?a=b" } },
    { httpGet: { port: "absent" } },
    { httpGet: { port: "web", scheme: "HTTPS" } },
    { tcpSocket: { port: 81 } },
    { grpc: { port: 81 } },
    shell("echo out $(NAME); exit 3"),
    { ...shell("sleep 60"), timeoutSeconds: 1 },
  );
  const fields = { ports: [{ name: "web", containerPort: 8080 }], env: [{ name: "NAME", value: "x" }] };
  const readinessProbe = { timeoutSeconds: 30, periodSeconds: 5, initialDelaySeconds: 5, ...handler };
  return {
    setup: [],
    operations: [createPod({ containers: [{ name: "app", image: images[0], ...fields, readinessProbe }] }), { until: "Unhealthy" }],
  };
});

export const deletions = onNodes(3, (dice) => {
  const hook = dice.pick<Fields>(
    shell("echo hook > /dev/termination-log"),
    shell("exit 1"),
    { sleep: { seconds: 10 } },
    { httpGet: { port: 81 } },
  );
  const one = (name: string, fields: Fields = {}): Fields =>
    container(
      name,
      { ...fields, ...dice.some({ lifecycle: { preStop: hook } }, 0.4) },
      { term: dice.pick("exit", "exit", "fail", "ignore") },
    );
  const spec = {
    restartPolicy: restartPolicy(dice),
    terminationGracePeriodSeconds: dice.pick(20, 20, 10),
    containers: [one("app")],
    ...dice.some({ initContainers: [one("first", sidecar), one("second", sidecar)] }),
  };
  const metadata = dice.some({ finalizers: ["example.com/hold"] });
  const end = dice.chance(0.2) ? [exit("app", dice.pick(0, 1))] : [];
  const after = "finalizers" in metadata ? [patch(podPath, { metadata: { finalizers: null } })] : [];
  return { setup: [], operations: [createPod(spec, metadata), ...end, ...deletion(dice), ...after] };
});

/** The second deletion has a shorter grace period than the first. */
export const impatientDeletions = onNodes(0.5, (dice) => {
  const create = createPod(
    { containers: [container("app", {}, { term: dice.pick("ignore", "linger") })] },
    dice.some({ finalizers: ["example.com/hold"] }),
  );
  const again = remove(podPath, { gracePeriodSeconds: dice.pick(0, 1) });
  return { setup: [], operations: [create, remove(podPath), { until: "Killing" }, again] };
});

export const failedStarts = onNodes(1.5, (dice) => {
  const failing = dice.pick<Fields>(
    { lifecycle: { postStart: shell("sleep 1; echo out; exit 3") } },
    { command: ["/absent"] },
    { command: ["absent"] },
    { command: ["/etc/hosts"] },
    { command: ["sh", "-c", "x=xxxxxxxx; while :; do x=$x$x; done"], resources: { limits: { memory: "20Mi" } } },
  );
  const list = "lifecycle" in failing ? "containers" : dice.pick("containers", "initContainers");
  const spec = { restartPolicy: "Never", containers: [container("other")], [list]: [container("app", failing)] };
  return { setup: [], operations: [createPod(spec), logs("app")] };
});

export const readinessGates = onNodes(0.5, (dice) => {
  const set = (status: string): Operation =>
    patch(`${podPath}/status`, { status: { conditions: [{ type: "example.com/gate", status }] } }, "strategic");
  const spec = {
    restartPolicy: restartPolicy(dice),
    readinessGates: [{ conditionType: "example.com/gate" }],
    containers: [container("app")],
  };
  const moves = dice.moves(
    3,
    () => set("True"),
    () => set(dice.pick("False", "Unknown")),
    () => exit("app", 0),
  );
  return { setup: [], operations: [createPod(spec), ...moves] };
});

export const ephemeralContainers = onNodes(1, (dice) => {
  const fields = dice.some({ targetContainerName: "app", securityContext: { runAsUser: 1000 } }, 0.5);
  const add = patch(`${podPath}/ephemeralcontainers`, { spec: { ephemeralContainers: [container("debug", fields)] } }, "strategic");
  const moves = dice.moves(
    2,
    () => exit("debug", dice.pick(0, 1)),
    () => run("debug", "id -u; grep -c . /proc/1/cmdline; cat /proc/1/comm"),
    () => logs("debug"),
  );
  return {
    setup: [],
    operations: [createPod({ restartPolicy: restartPolicy(dice), containers: [container("app")] }), add, ...moves, ...deletion(dice)],
  };
});

/** The pod is deleted, or reaches its deadline, while the kubelet waits for a hook. */
export const slowStarts = onNodes(0.7, (dice) => {
  const slow = container("app", { lifecycle: { postStart: { sleep: { seconds: 15 } } } });
  const spec = { restartPolicy: restartPolicy(dice), containers: [slow, ...dice.pick([], [container("other")])] };
  const end = dice.pick(remove(podPath), patch(podPath, { spec: { activeDeadlineSeconds: 1 } }));
  return {
    setup: [],
    operations: [createPod(spec), { until: "Started" }, end, { until: "a (Gone|Failed PodReadyToStartContainers=False)" }],
  };
});
