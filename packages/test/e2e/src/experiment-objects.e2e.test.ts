// An experiment's objects, between runs that follow each other or overlap, and when the lab stops.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import { descendantsOf, readLab, readLabPid } from "@lenj/lab/drivers";
import { describeLab, directoryForLab, eventually, Lab } from "./lab.js";

jest.setTimeout(300_000);

describeLab("an experiment", () => {
  let lab: Lab;
  const folder = directoryForLab("objects");
  const save = (name: string, ...objects: object[]): string => {
    writeFileSync(`${folder}/${name}.yaml`, objects.map((object) => JSON.stringify(object)).join("\n---\n"));
    return `${folder}/${name}.yaml`;
  };
  const run = (name: string, file: object) => lab.lenj("experiment", "run", save(name, { name, duration: "1s", ...file }));
  const exists = async (object: string) => (await lab.must(["get", "--ignore-not-found", object])) !== "";
  /** A step that announces itself, and lasts until it is released. */
  const gate = (name: string) => ({ at: 0, run: `touch ${name}.began; until [ -e ${name}.go ]; do sleep 0.1; done`, timeout: "3m" });
  const began = (name: string) => eventually(`the step of ${name}`, () => existsSync(`${folder}/${name}.began`));

  const labels = { app: "app" };
  const metadata = { name: "app", labels };
  // It ignores SIGTERM.
  const command = ["node", "-e", "http.createServer((_, response) => response.end(process.env.TEXT)).listen(80)"];
  const containers = [{ name: "app", image: "lenj.local/web:1", command, envFrom: [{ configMapRef: { name: "app" } }] }];
  const template = { metadata, spec: { containers, terminationGracePeriodSeconds: 10 } };
  const service = { apiVersion: "v1", kind: "Service", metadata, spec: { selector: labels, ports: [{ port: 80 }] } };
  const settings = (TEXT: string) => ({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { TEXT } });
  const workload = (kind: string, spec = {}) => ({
    apiVersion: "apps/v1",
    kind,
    metadata,
    spec: { selector: { matchLabels: labels }, template, ...spec },
  });

  beforeAll(async () => {
    lab = await Lab.own("--compact", "--nodes", "1");
  });

  afterAll(async () => {
    await lab?.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it.each([{ apiVersion: "v1", kind: "Pod", ...template }, workload("Deployment")])(
    "does not test the $kind of the run before it",
    async (app) => {
      const namespace = await lab.namespace(app.kind.toLowerCase());
      for (const text of ["first", "second"]) {
        const alone = { name: "alone", objects: "pods", cel: "size(objects) == 1", phases: "during" };
        const probes = [{ name: "text", http: "http://app/", body: text }, alone];
        expect((await run(text, { namespace, manifests: [save("app", settings(text), app, service)], probes })).stdout).toContain("PASSED");
      }
    },
  );

  it("waits for the namespace in its manifests that the run before it has deleted", async () => {
    const manifests = [
      save("namespace", { apiVersion: "v1", kind: "Namespace", metadata }, { ...service, metadata: { ...metadata, namespace: "app" } }),
    ];
    for (const name of ["first", "second"])
      expect(await run(name, { manifests, steps: [{ at: 0, run: "true" }] })).toMatchObject({ code: 0 });
  });

  it("refuses a workload that would adopt, and later delete, the user's pod", async () => {
    const namespace = await lab.namespace("adoption");
    await lab.must(["apply", "-n", namespace, "-f", save("own", settings("a"), { apiVersion: "v1", kind: "Pod", ...template })]);
    const runWith = (kind: string) =>
      run(kind, { namespace, manifests: [save("app", workload(kind), service)], steps: [{ at: 0, run: "true" }] });
    expect((await runWith("ReplicaSet")).stderr).toContain(`would adopt the existing pod ${namespace}/app`);
    const unknown = save("later", { apiVersion: "example.com/v1", kind: "Later", metadata }, workload("ReplicaSet"), service);
    expect((await run("unknown", { namespace, manifests: [unknown], steps: [{ at: 0, run: "true" }] })).stderr).toContain("would adopt");
    expect(await runWith("Deployment")).toMatchObject({ code: 0 });
    expect(await lab.must(["get", "-n", namespace, "pod/app"])).toContain("Running");
    await lab.must(["delete", "-n", namespace, "pod/app", "--grace-period=1"]);
  });

  it.each([
    ["partition", /partition pod\/app-0, pod\/app-1/],
    ["pause", /UNPROVEN: the fault "pause pod\/app-1" missed pod\/pause\/app-0, which had no running container/],
  ])("does not let a pod that is down escape a %s of all pods", async (type, expected) => {
    const manifests = [save("app", settings("a"), workload("StatefulSet", { replicas: 2 }))];
    const when = { object: "pod/app-0", cel: "!has(object.status.containerStatuses[0].state.running)" };
    const faults = [
      { at: 0, kill: "pod/app-0", for: "4s" },
      { when, [type]: { pods: "app=app", pick: "all" }, for: "12s" },
    ];
    expect((await run(type, { namespace: type, duration: "5s", manifests, faults })).stdout).toMatch(expected);
  });

  it("keeps the user's PVC from a StatefulSet that deletes its claims", async () => {
    const namespace = await lab.namespace("claims");
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data-app-0" }, spec };
    await lab.must(["apply", "-n", namespace, "-f", save("claim", settings("a"), claim)]);
    const setOf = (whenDeleted: string) =>
      save(
        whenDeleted,
        workload("StatefulSet", {
          volumeClaimTemplates: [{ metadata: { name: "data" }, spec }],
          persistentVolumeClaimRetentionPolicy: { whenDeleted },
        }),
      );
    const steps = [{ at: 0, apply: setOf("Delete") }];
    expect((await run("refused", { namespace, steps })).stdout).toMatch(/UNPROVEN: .* would adopt the existing PVC/);
    const probes = [{ name: "adopted", object: "pvc/data-app-0", cel: "has(object.metadata.ownerReferences)", phases: "after" }];
    expect(await run("adopted", { namespace, manifests: [setOf("Retain")], steps, probes })).toMatchObject({ code: 0 });
    await eventually("the pod's deletion", async () => (await lab.must(["get", "-n", namespace, "statefulsets,pods"])) === "");
    expect(await lab.must(["get", "-n", namespace, "pvc/data-app-0", "-o", "yaml"])).not.toMatch(/ownerReferences|deletionTimestamp/);
  });

  describe("on what a custom resource owns", () => {
    const owner = { apiVersion: "example.com/v1", kind: "Pool" };
    const resize = `kubectl -n $LENJ_NAMESPACE patch pool/app --type merge -p '{"spec":{"size":1}}'`;
    const remove = "kubectl -n $LENJ_NAMESPACE delete pod/b --grace-period=1";
    const probe = { name: "size", object: "pool/app", cel: "object.spec.size == 1", phases: "after" };

    beforeAll(async () => {
      const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
      const spec = {
        group: "example.com",
        scope: "Namespaced",
        names: { kind: "Pool", plural: "pools" },
        versions: [
          {
            name: "v1",
            served: true,
            storage: true,
            schema,
            subresources: { scale: { specReplicasPath: ".spec.size", statusReplicasPath: ".status.size" } },
          },
        ],
      };
      await lab.apply(
        JSON.stringify({
          apiVersion: "apiextensions.k8s.io/v1",
          kind: "CustomResourceDefinition",
          metadata: { name: "pools.example.com" },
          spec,
        }),
      );
      await lab.must(["wait", "--for=condition=Established", "crd/pools.example.com"]);
    });

    // It comes first, while the garbage collector is unlikely to know the CRD.
    it("keeps the user's pod that it has adopted", async () => {
      const namespace = await lab.namespace("taken");
      await lab.must(["apply", "-n", namespace, "-f", save("own", settings("a"), { apiVersion: "v1", kind: "Pod", ...template })]);
      const createdMs = Date.now();
      await eventually("a later creationTimestamp", () => Date.now() > createdMs + 1_000);
      const patch = JSON.stringify({ metadata: { ownerReferences: [{ ...owner, name: "app", uid: "'$uid'", controller: true }] } });
      const adopt = `uid=$(kubectl -n ${namespace} get pool/app -o jsonpath={.metadata.uid}); kubectl -n ${namespace} patch pod/app -p '${patch}'`;
      const manifests = [save("pool", { ...owner, metadata })];
      expect(await run("taken", { namespace, manifests, steps: [{ at: 0, run: adopt }] })).toMatchObject({ code: 0 });
      expect(await lab.must(["get", "-n", namespace, "pools"])).toBe("");
      expect(await lab.must(["get", "-n", namespace, "pod/app", "-o", "yaml"])).not.toMatch(/ownerReferences|deletionTimestamp/);
      await lab.must(["delete", "-n", namespace, "pod/app", "--grace-period=1"]);
    });

    it("does not vouch for a scale that no operator has seen", async () => {
      const file = {
        manifests: [save("pool", { ...owner, metadata, spec: { size: 1 } })],
        steps: [{ at: 0, scale: "pool/app", replicas: 2 }],
      };
      const { stdout } = await run("unseen", { namespace: "unseen", ...file, expect: { healedWithin: "1s" } });
      expect(stdout).toContain("UNPROVEN: pool unseen/app has 0 of 2 pods Ready");
    });

    it("waits for a Service that an operator creates late", async () => {
      const setup = [{ run: `(sleep 3; kubectl -n $LENJ_NAMESPACE apply -f ${save("service", service)}) > /dev/null 2>&1 &` }];
      const manifests = [save("app", settings("a"), workload("Deployment"))];
      expect(await run("late", { namespace: "late", manifests, setup, load: { requests: [{ service: "app" }] } })).toMatchObject({
        code: 0,
      });
    });

    it.each([
      ["lost", { run: remove }, [], /pool \S+ has 1 of 2 pods Ready.*FAILED/s],
      ["resized", { run: `${resize}; ${remove}` }, [], /UNPROVEN: .* custom resource has changed/],
      ["probed", { run: `${resize}; ${remove}` }, [probe], /PASSED/],
      ["requested", { scale: "pool/app", replicas: 5 }, [], /UNPROVEN: pool \S+ has 3 of 5 pods Ready/],
      ["retired", { scale: "replicaset/app", replicas: 0 }, [], /PASSED/],
    ])("judges a pod that was %s", async (name, step, probes, expected) => {
      const namespace = await lab.namespace(name);
      const uid = await lab.must([
        "create",
        "-n",
        namespace,
        "-f",
        save("pool", { ...owner, metadata, spec: { size: 2 } }),
        "-o",
        "jsonpath={.metadata.uid}",
      ]);
      const owned = (own: string) => ({ metadata: { name: own, ownerReferences: [{ ...owner, name: "app", uid, controller: true }] } });
      const pods = ["a", "b"].map((own) => ({ apiVersion: "v1", kind: "Pod", ...template, ...owned(own) }));
      const manifests = [save("owned", settings("a"), ...pods, { ...workload("ReplicaSet"), ...owned("app") })];
      expect(
        (await run(name, { namespace, manifests, steps: [{ at: 0, ...step }], probes, expect: { healedWithin: "3s" } })).stdout,
      ).toMatch(expected);
    });
  });

  it("does not blame a service for a stall of the lab's relay", async () => {
    const { pid } =
      descendantsOf(readLabPid(readLab(lab.state)) as number).findLast((one) =>
        attempt(() => readFileSync(`/proc/${one.pid}/cmdline`, "utf8").includes("supervise.js")),
      ) ?? {};
    const steps = [{ at: "1s", run: `kill -STOP ${pid}; sleep 4; kill -CONT ${pid}` }];
    const manifests = [save("app", settings("a"), workload("Deployment"), service)];
    const { stdout } = await run("relay", {
      namespace: "relay",
      manifests,
      steps,
      probes: [{ name: "app", http: "http://app/", every: "200ms", timeout: "1s" }],
    });
    expect(stdout).toMatch(/UNPROVEN: .*Lenj could not keep up.*INCONCLUSIVE/s);
  });

  it("names each invalid object of its manifests", async () => {
    const names = ["First_", "Second_", "Third_"];
    const manifests = [save("names", ...names.map((name) => ({ ...settings("a"), metadata: { name } })))];
    expect((await run("invalid", { manifests, steps: [{ at: 0, run: "true" }] })).stderr).toMatch(new RegExp(names.join(".*")));
  });

  it("says which check keeps it from ending", async () => {
    const probes = [{ name: "slow", run: "sleep 60", timeout: "22s", phases: "after" }];
    const { stdout, stderr } = await run("hanging", { probes, expect: { healedWithin: "1s" } });
    expect(stdout + stderr).toContain("a check of probe slow has no response yet");
  });

  it("leaves what another run uses until that has ended", async () => {
    const manifests = [save("role", { apiVersion: "rbac.authorization.k8s.io/v1", kind: "ClusterRole", metadata }, settings("a"))];
    const creator = run("creator", { namespace: "both", manifests, steps: [gate("creator")] });
    await began("creator");
    const user = run("user", { namespace: "both", manifests, steps: [gate("user")] });
    await began("user");
    writeFileSync(`${folder}/creator.go`, "");
    expect(await creator).toMatchObject({ code: 0 });
    expect(await lab.must(["get", "-n", "both", "clusterrole/app", "configmap/app", "namespace/both"])).toContain("Active");
    writeFileSync(`${folder}/user.go`, "");
    expect(await user).toMatchObject({ code: 0 });
    await eventually("their deletion", async () => !(await exists("clusterrole/app")) && !(await exists("namespace/both")));
  });

  it("does not fail for a workload that went with another run", async () => {
    const manifests = [save("app", settings("a"), workload("Deployment"))];
    const owner = run("owner", { namespace: "beside", manifests, steps: [gate("owner")] });
    await began("owner");
    const bystander = run("bystander", { namespace: "beside", steps: [gate("bystander")], expect: { healedWithin: "5s" } });
    await began("bystander");
    writeFileSync(`${folder}/owner.go`, "");
    await owner;
    writeFileSync(`${folder}/bystander.go`, "");
    expect((await bystander).stdout).toMatch(/app is gone, and an overlapping run has deleted.*INCONCLUSIVE/s);
  });

  it("does not vouch for a change that no pod has got", async () => {
    const held = (version: string) => {
      const own = { template: { ...template, metadata: { labels, annotations: { version } } } };
      const onDelete = { ...own, updateStrategy: { type: "OnDelete" } };
      return [
        workload("StatefulSet", onDelete),
        workload("DaemonSet", onDelete),
        workload("Deployment", { ...own, paused: version === "2" }),
      ];
    };
    const steps = [{ at: 0, apply: save("v2", ...held("2")) }];
    const manifests = [save("v1", settings("a"), ...held("1"))];
    const { stdout } = await run("held", { namespace: "held", manifests, steps, expect: { healedWithin: "10s" } });
    expect(stdout.match(/UNPROVEN: \w+ held\/app was changed during the run, but no pod got its new template/g)).toHaveLength(3);
  });

  it("does not vouch for any kind of workload that a step has created and that never ran", async () => {
    const broken = { metadata, spec: { containers: [{ name: "app", image: "lenj.local/none", imagePullPolicy: "Never" }] } };
    const apply = save(
      "broken",
      { apiVersion: "v1", kind: "Pod", metadata: { name: "app" }, spec: broken.spec },
      { apiVersion: "v1", kind: "ReplicationController", metadata, spec: { template: broken } },
      workload("ReplicaSet", { template: broken }),
      workload("DaemonSet", { template: { metadata, spec: { containers, nodeSelector: { no: "node" } } } }),
    );
    const { stdout } = await run("kinds", { namespace: "kinds", steps: [{ at: 0, apply }], expect: { healedWithin: "10s" } });
    expect(stdout.match(/(?<=UNPROVEN: )\w+(?= kinds\/app)/g)?.sort()).toEqual(["daemonset", "pod", "replicaset", "replicationcontroller"]);
  });

  it("leaves no pod to which its workload gave a finalizer, despite its own policy, and touches no other object", async () => {
    const finalized = { ...template, metadata: { labels, finalizers: ["example.com/never"] } };
    const guardsOf = (name: string) => {
      const common = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name } };
      const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["DELETE"], resources: ["pods"] }];
      const validations = [{ expression: `request.namespace != '${name}'` }];
      return [
        { ...common, kind: "ValidatingAdmissionPolicy", spec: { matchConstraints: { resourceRules }, validations } },
        { ...common, kind: "ValidatingAdmissionPolicyBinding", spec: { policyName: name, validationActions: ["Deny"] } },
      ];
    };
    const app = save("finalized", settings("a"), workload("Deployment", { template: finalized }));
    const mine = await lab.namespace("mine");
    await lab.must(["create", "-n", mine, "-f", save("other", { ...settings("a"), metadata: { ...finalized.metadata, name: "other" } })]);
    const runs = ["finalizer", mine].map((namespace) =>
      run(namespace, { namespace, manifests: [app, save(`${namespace}-guards`, ...guardsOf(namespace))], steps: [{ at: 0, run: "true" }] }),
    );
    expect(await Promise.all(runs)).toMatchObject([{ code: 0 }, { code: 0 }]);
    await eventually("its pods to go", async () => (await lab.must(["get", "pods", "-n", mine, "-o", "name"])) === "");
    expect(await lab.must(["get", "-n", mine, "configmap/other", "-o", "yaml"])).not.toContain("deletionTimestamp");
    await eventually("its namespace to go", async () => !(await exists("namespace/finalizer")));
  });

  it("does not count a slow check as its workload's time to recover", async () => {
    const slow = {
      ...template.spec,
      containers: [{ ...containers[0], readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 2, periodSeconds: 1 } }],
    };
    const manifests = [save("slow", settings("a"), workload("Deployment", { template: { metadata, spec: slow } }))];
    const faults = [{ at: 0, kill: { pods: "app=app" }, delete: true }];
    const probes = [{ name: "suite", run: "sleep 16", timeout: "1m", phases: "after" }];
    expect((await run("suite", { namespace: "slow", manifests, faults, probes, expect: { healedWithin: "15s" } })).stdout).toContain(
      "PASSED",
    );
  });

  it("reports a kill at the time of its signal, which waited for the runtime", async () => {
    const manifests = [save("app", settings("a"), workload("Deployment"))];
    const faults = [
      { at: 0, pause: "node-1/runtime", for: "5s" },
      { at: "1s", kill: { pods: "app=app" } },
    ];
    const { stdout } = await run("late", { namespace: "late", duration: "6s", manifests, faults });
    expect(Number(/([\d.]+) s .*killed with SIGKILL/.exec(stdout)?.[1])).toBeGreaterThanOrEqual(5);
    expect(stdout).toMatch(/was planned to overlap.*INCONCLUSIVE/s);
  });

  it.each(["stops", "crashes"])("ends when the lab %s, whose next start cleans up", async (name) => {
    // kubectl refuses to drain the pods of a DaemonSet that is gone.
    await eventually("no pods", async () => (await lab.must(["get", "pods", "-A", "-o", "name"])) === "");
    const faults = [{ at: 0, pause: "node-1/proxy" }];
    const running = run(name, { namespace: name, duration: "10m", setup: [{ drain: "node-1" }], faults, steps: [gate(name)] });
    await began(name);
    if (name === "stops") await lab.mustLenj("down");
    else process.kill(Number.parseInt(readFileSync(`${lab.state}/world.pid`, "utf8"), 10), "SIGKILL");
    const { stdout, stderr } = await running;
    expect(stderr).toContain("The lab has stopped");
    expect(stdout).toMatch(/the run was interrupted at.*INCONCLUSIVE/s);
    await lab.up();
    await eventually("its namespace to go", async () => !(await exists(`namespace/${name}`)));
    expect(await lab.must(["get", "nodes"])).not.toContain("SchedulingDisabled");
    expect(existsSync(`${lab.state}/lenj-owned.json`)).toBe(false);
  });
});
