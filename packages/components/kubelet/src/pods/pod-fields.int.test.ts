// Fields of a pod that change how its containers run, on both runtimes.
import type { corev1 } from "@lenj/proto/k8s";
import { privateTestImage } from "../testing/embedded-node.js";
import { describeEachRuntime, NodeSandbox } from "../testing/node-sandbox.js";

jest.setTimeout(120_000);

describeEachRuntime("fields of pods", (runtime, image) => {
  let node: NodeSandbox;
  const read = (name: string): Promise<corev1.Pod | undefined> => node.get<corev1.Pod>("pods", "default", name);
  const shell = (name: string, script: string, more: Partial<corev1.Container> = {}): corev1.Container => ({
    name,
    image,
    command: ["sh", "-c", script],
    ...more,
  });
  const create = (name: string, spec: corev1.PodSpec): Promise<corev1.Pod> =>
    node.create<corev1.Pod>("pods", {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, namespace: "default", uid: `uid-${name}` },
      spec: { nodeName: "n1", restartPolicy: "Never", terminationGracePeriodSeconds: 1, ...spec },
    });
  const until = (name: string, check: (pod: corev1.Pod) => boolean): Promise<corev1.Pod> =>
    node.until(
      () => read(name),
      (pod) => pod !== undefined && check(pod),
      60_000,
    ) as Promise<corev1.Pod>;
  const message = (pod: corev1.Pod, position = 0): string | undefined =>
    pod.status?.containerStatuses?.[position]?.state?.terminated?.message;

  beforeAll(async () => {
    node = await NodeSandbox.start({ runtime, flags: ["--sync-frequency=1s"] });
  });
  afterAll(async () => {
    await node?.close();
  });

  it("takes variables from a file of an init container, its name from hostnameOverride, and tells the end of a long message", async () => {
    const volumeMounts = [{ name: "shared", mountPath: "/shared" }];
    await create("told", {
      hostname: "other",
      hostnameOverride: "db.example.com",
      volumes: [{ name: "shared", emptyDir: {} }],
      initContainers: [shell("writer", `echo "COLOR='deep blue'" > /shared/env`, { volumeMounts })],
      containers: [
        shell(
          "app",
          `busybox head -c 5000 /dev/zero | busybox tr "\\\\0" x > /dev/termination-log; echo " $COLOR on $(busybox hostname)" >> /dev/termination-log`,
          {
            env: [{ name: "COLOR", valueFrom: { fileKeyRef: { volumeName: "shared", path: "env", key: "COLOR" } } }],
          },
        ),
        shell("other", "true", { volumeMounts }),
      ],
    });
    const ended = await until("told", (pod) => pod.status?.phase === "Succeeded");
    expect(message(ended)).toHaveLength(4096);
    expect(message(ended)).toMatch(/x deep blue on db\.example\.com\n$/);
  });

  // containerd 1.6 takes only UTF-8.
  if (runtime === "lenj")
    it("passes the bytes of a Secret into a variable, and reads a termination message from a relative path", async () => {
      await node.create<corev1.Secret>("secrets", { metadata: { name: "binary", namespace: "default" }, data: { key: "Qf/+gEI=" } });
      const env = [{ name: "KEY", valueFrom: { secretKeyRef: { name: "binary", key: "key" } } }];
      const script = 'echo -n "$KEY" | busybox base64 > /tmp/message';
      await create("binary", { containers: [shell("app", script, { env, terminationMessagePath: "tmp/message" })] });
      expect(message(await until("binary", (pod) => pod.status?.phase === "Succeeded"))).toBe("Qf/+gEI=\n");
    });

  it("fails a running pod at the kubelet's restart if the node no longer has its label", async () => {
    const label = async (labels: Record<string, string>): Promise<void> => {
      const known = await node.until(
        () => node.get<corev1.Node>("nodes", "", "n1"),
        (one) => one !== undefined,
      );
      const { resourceVersion: _, ...metadata } = known?.metadata ?? {};
      await node.call("update", "nodes", { ...known, metadata: { ...metadata, labels: { ...metadata.labels, ...labels } } });
    };
    await label({ disk: "ssd" });
    await create("picky", { nodeSelector: { disk: "ssd" }, containers: [shell("app", "busybox sleep 1000")] });
    await until("picky", (pod) => pod.status?.phase === "Running");
    await label({ disk: "hdd" });
    await node.call("restart", "--sync-frequency=1s");
    expect((await until("picky", (pod) => pod.status?.phase === "Failed")).status?.reason).toBe("NodeAffinity");
  });

  it("tells a pod names of hosts and Services as it wishes", async () => {
    await node.create<corev1.Service>("services", {
      metadata: { name: "shop", namespace: "default" },
      spec: { clusterIP: "10.96.0.9", ports: [{ port: 80 }] },
    });
    const containers = [shell("app", 'echo "$(busybox tail -1 /etc/hosts) [$SHOP_SERVICE_HOST]" > /dev/termination-log')];
    const hostAliases = [{ ip: "10.1.2.3", hostnames: ["till"] }];
    await create("linked", { containers, hostAliases });
    await create("unlinked", { containers, hostAliases, enableServiceLinks: false });
    const said = async (name: string) => message(await until(name, (pod) => pod.status?.phase === "Succeeded"));
    expect([await said("linked"), await said("unlinked")]).toEqual(["10.1.2.3\ttill [10.96.0.9]\n", "10.1.2.3\ttill []\n"]);
  });

  it("refuses a pod that sets more of the kernel than it may, and stands by it after a restart", async () => {
    await create("sets", {
      securityContext: { sysctls: [{ name: "net.core.somaxconn", value: "1111" }] },
      containers: [shell("app", "true")],
    });
    const refused = await until("sets", (pod) => pod.status?.phase === "Failed");
    expect(refused.status).toMatchObject({
      reason: "SysctlForbidden",
      message: 'Pod was rejected: forbidden sysctl: "net.core.somaxconn" not allowlisted',
    });
    await node.call("restart", "--sync-frequency=1s");
    // One that comes later is through when the pods of before have been looked at.
    await create("later", { containers: [shell("app", "true")] });
    await until("later", (pod) => pod.status?.phase === "Succeeded");
    expect((await read("sets"))?.status).toEqual(refused.status);
  });

  it("gives a pod users of its own, or does not start it where the runtime has none", async () => {
    const volumeMounts = [{ name: "data", mountPath: "/data" }];
    // Who owns a file of the image, the pod's directory, its own process and its output; then what only the root of a network may do.
    const script = `
busybox stat -Lc %u /etc/passwd /data /proc/self/ /dev/stderr > /data/owners
busybox ip link set lo mtu 1400 && echo rules >> /data/owners
exec busybox sleep 12321`;
    const readinessProbe = { exec: { command: ["touch", "/data/probed"] }, periodSeconds: 1 };
    await create("users", {
      hostUsers: false,
      volumes: [{ name: "data", emptyDir: {} }],
      containers: [shell("app", script, { volumeMounts, readinessProbe, securityContext: { capabilities: { add: ["NET_ADMIN"] } } })],
    });
    if (runtime !== "lenj") {
      await node.until(
        async () => (await node.list<corev1.Event>("events")).map((event) => event.message),
        (messages) =>
          messages.some((text) => text?.includes("can't set `spec.hostUsers: false`, runtime does not support user namespaces")),
      );
      expect((await read("users"))?.status?.phase).toBe("Pending");
      return;
    }
    const owners = `${node.directory}/kubelet/pods/uid-users/volumes/kubernetes.io~empty-dir/data/owners`;
    const ofSleepers =
      "for p in /proc/[0-9]*; do tr '\\0' ' ' < $p/cmdline | grep -q '^busybox sleep 12321' && stat -c %u $p; done 2>/dev/null";
    const { text } = await node.until(
      () => node.run("sh", "-c", `cat ${owners}; stat -c %u ${owners} ${owners.replace("owners", "probed")} 2>/dev/null; ${ofSleepers}`),
      (seen) => seen.text.split("\n").length === 9,
    );
    const [host, ...seen] = text.trim().split("\n").reverse();
    // Files keep the owners that they have on the disk; the process is nobody on the node.
    expect(seen.reverse()).toEqual(["0", "0", "0", "0", "rules", "0", "0"]);
    expect(Number(host)).toBeGreaterThanOrEqual(65_536);
  });

  it("restarts a container whose probe fails as late as one that fails by itself", async () => {
    await create("flap", {
      restartPolicy: "Always",
      containers: [
        shell("app", "busybox sleep 1000", { livenessProbe: { exec: { command: ["false"] }, periodSeconds: 1, failureThreshold: 1 } }),
      ],
    });
    const held = await until("flap", (pod) => pod.status?.containerStatuses?.[0]?.state?.waiting?.reason === "CrashLoopBackOff");
    expect(held.status?.containerStatuses?.[0]).toMatchObject({
      restartCount: 2,
      state: { waiting: { message: "back-off 10s restarting failed container=app pod=flap_default(uid-flap)" } },
    });
  });

  it("begins anew with the whole pod after an exit whose rule says so", async () => {
    const volumeMounts = [{ name: "data", mountPath: "/data" }];
    const rule: corev1.ContainerRestartRule = { action: "RestartAllContainers", exitCodes: { operator: "In", values: [42] } };
    await create("anew", {
      volumes: [{ name: "data", emptyDir: {} }],
      initContainers: [shell("init", "echo x >> /data/runs", { volumeMounts })],
      containers: [
        shell("app", "busybox wc -l < /data/runs > /dev/termination-log; grep -c x /data/runs | grep -q 2 || exit 42", {
          volumeMounts,
          restartPolicy: "Never",
          restartPolicyRules: [rule],
        }),
        shell("other", "busybox sleep 1; exit 0"),
      ],
    });
    const ended = await until("anew", (pod) => pod.status?.phase === "Succeeded");
    expect(message(ended)?.trim()).toBe("2");
    expect(ended.status?.containerStatuses?.map((status) => status.restartCount)).toEqual([1, 1]);
    for (const { lastState } of ended.status?.containerStatuses ?? [])
      expect(lastState?.terminated?.reason).toBe("RestartingAllContainers");
  });

  it("resizes running containers together, and says so when there is no room", async () => {
    const resources = (cpu: string, memory: string): corev1.ResourceRequirements => ({
      limits: { cpu, memory },
      requests: { cpu, memory },
    });
    const sleeper = (name: string, cpu: string, memory: string): corev1.Container =>
      shell(name, "busybox sleep 1000", { resources: resources(cpu, memory) });
    const spec = (first: corev1.Container, second: corev1.Container): corev1.PodSpec => ({ containers: [first, second] });
    const created = await create("sized", spec(sleeper("a", "20m", "40Mi"), sleeper("b", "20m", "40Mi")));
    const resize = async (containers: corev1.Container[]): Promise<void> => {
      const now = await read("sized");
      await node.call("update", "pods", { ...now, spec: { ...created.spec, containers } });
    };
    // Memory limits below the pod's cgroup, in Mi: the pod's own, its sandbox's and its containers'.
    const limits = async (): Promise<number[]> => {
      const files = "-name memory.limit_in_bytes -o -name memory.max";
      const { text } = await node.run("sh", "-c", `find /sys/fs/cgroup -path "*uid-sized*" \\( ${files} \\) -exec cat {} +`);
      return text
        .trim()
        .split("\n")
        .map((line) => Number(line) / 2 ** 20)
        .filter((value) => value < 1000)
        .sort((left, right) => left - right);
    };
    await until("sized", (pod) => pod.status?.phase === "Running");
    expect(await limits()).toEqual([40, 40, 80]);
    // Where controllers have hierarchies of their own, each has the pod's group, and so has the one without a controller.
    const lacking = "for h in /sys/fs/cgroup/*/kubepods; do [ -d $h ] || continue; find $h -name poduid-sized | grep -q . || echo $h; done";
    expect((await node.run("sh", "-c", lacking)).text).toBe("");
    const target = [sleeper("a", "30m", "70Mi"), sleeper("b", "10m", "20Mi")];
    await resize(target);
    const resized = await until("sized", (pod) => pod.status?.containerStatuses?.[1]?.resources?.limits?.["memory"] === "20Mi");
    expect(await limits()).toEqual([20, 70, 90]);
    expect(resized.status?.containerStatuses?.map((status) => [status.resources, status.restartCount])).toEqual(
      target.map((container) => [container.resources, 0]),
    );
    await resize([sleeper("a", "1000", "70Mi"), sleeper("b", "10m", "20Mi")]);
    const waiting = await until("sized", (pod) => pod.status?.conditions?.some(({ type }) => type === "PodResizePending") === true);
    expect(waiting.status?.conditions?.find(({ type }) => type === "PodResizePending")).toMatchObject({
      status: "True",
      reason: "Infeasible",
    });
    expect(waiting.status?.containerStatuses?.[0]?.resources).toEqual(resources("30m", "70Mi"));
    await resize(target);
    await until("sized", (pod) => pod.status?.conditions?.every(({ type }) => type !== "PodResizePending") === true);
  });

  it("fills variables into a probe's command, and lowers no limit below the memory in use", async () => {
    const limited = (memory: string): corev1.Container =>
      shell("app", "busybox head -c 20000000 /dev/zero > /dev/shm/held; touch /tmp/up; exec sleep 1000", {
        resources: { requests: { memory: "8Mi" }, limits: { memory } },
        env: [{ name: "FILE", value: "/tmp/up" }],
        readinessProbe: { exec: { command: ["cat", "$(FILE)"] }, periodSeconds: 1 },
      });
    await create("holds", { containers: [limited("64Mi")] });
    await until("holds", (pod) => pod.status?.containerStatuses?.[0]?.ready === true);
    const now = await read("holds");
    await node.call("update", "pods", { ...now, spec: { ...now?.spec, containers: [limited("16Mi")] } });
    const refused = await until("holds", (pod) => pod.status?.conditions?.some(({ reason }) => reason === "Error") === true);
    expect(refused.status?.conditions?.find(({ type }) => type === "PodResizeInProgress")?.message).toMatch(
      /^cannot decrease memory limits: attempting to set container "app" memory limit \(16777216\) below current usage/,
    );
    expect(refused.status?.containerStatuses?.[0]).toMatchObject({ ready: true, resources: { limits: { memory: "64Mi" } } });
  });

  it("reports the memory limit that the kernel made of the pod's", async () => {
    const resources = { limits: { memory: "100000001" } };
    await create("paged", { containers: [shell("app", "exec busybox sleep 1000", { resources })] });
    const { status } = await until("paged", (pod) => pod.status?.phase === "Running");
    expect(status?.containerStatuses?.[0]?.resources?.limits).toEqual(resources.limits);
    expect(status?.resources?.limits?.["memory"]).toMatch(/^97\d{3}Ki$/);
  });

  it("shows a debugging container the processes of its target", async () => {
    await create("debugged", { containers: [shell("app", "exec busybox sleep 12345")] });
    const running = await until("debugged", (pod) => pod.status?.containerStatuses?.[0]?.state?.running !== undefined);
    const debug = { ...shell("debug", "cat /proc/1/cmdline > /dev/termination-log"), targetContainerName: "app" };
    await node.call("update", "pods", { ...running, spec: { ...running.spec, ephemeralContainers: [debug] } });
    const seen = await until("debugged", (pod) => pod.status?.ephemeralContainerStatuses?.[0]?.state?.terminated !== undefined);
    expect(seen.status?.ephemeralContainerStatuses?.[0]?.state?.terminated?.message).toContain("12345");
  });

  // Older releases of containerd know nothing of image mounts, and the images of its node are imported: no registry is asked.
  if (runtime !== "lenj") return;

  it("keeps an image's volumes writable below a read-only root, mounts through links that lead nowhere, and names what is no program", async () => {
    const odd = image.replace("busybox", "odd");
    const script =
      "(touch /data/new && ls /data; touch /tmp/x; ls -d /run/secrets/own; grep -c search /etc/resolv.conf) > /dev/termination-log 2>&1";
    await create("odd", {
      volumes: [{ name: "own", emptyDir: {} }],
      containers: [
        shell("app", script, {
          image: odd,
          securityContext: { readOnlyRootFilesystem: true },
          volumeMounts: [{ name: "own", mountPath: "/var/run/secrets/own" }],
        }),
        { name: "text", image: odd, command: ["plain"], terminationMessagePolicy: "FallbackToLogsOnError" },
      ],
    });
    const ended = await until("odd", (pod) => pod.status?.phase === "Failed");
    expect(message(ended)?.trim().split("\n")).toEqual(["new", "seed", "touch: /tmp/x: Read-only file system", "/run/secrets/own", "1"]);
    expect(message(ended, 1)).toContain("exec format error");
  });

  it("mounts images as volumes", async () => {
    const volumes = [{ name: "image", image: { reference: image, pullPolicy: "Always" as const } }];
    const part = (mountPath: string, subPath: string): corev1.VolumeMount => ({ name: "image", mountPath, subPath });
    const script = "grep alice /all/etc/passwd /bins/../all/etc/group /followed/passwd > /dev/termination-log; touch /all/x || exit 3";
    const volumeMounts = [{ name: "image", mountPath: "/all" }, part("/bins", "bin"), part("/followed", "etc/link")];
    await create("carries", { volumes, containers: [shell("app", script, { volumeMounts })] });
    const ended = await until("carries", (pod) => pod.status?.phase === "Failed");
    expect(ended.status?.containerStatuses?.[0]?.state?.terminated?.exitCode).toBe(3);
    expect(message(ended)?.trim().split("\n")).toHaveLength(4);
    await create("lacks", { volumes, containers: [shell("app", "true", { volumeMounts: [part("/part", "none")] })] });
    expect(message(await until("lacks", (pod) => pod.status?.phase === "Failed"))).toContain('no "none" in image');
  });

  it("gives an image that was pulled with a secret only to pods that could pull it", async () => {
    const { name: guarded, username, password } = privateTestImage;
    const login = JSON.stringify({ auths: { "127.0.0.1:5001": { username, password } } });
    await node.create("secrets", {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "login", namespace: "default", uid: "uid-login" },
      type: "kubernetes.io/dockerconfigjson",
      data: { ".dockerconfigjson": Buffer.from(login).toString("base64") },
    } as corev1.Secret);
    const containers = [{ name: "app", image: guarded }];
    await create("knows", { containers, imagePullSecrets: [{ name: "login" }] });
    await until("knows", (pod) => pod.status?.phase === "Succeeded");
    await create("guesses", { containers });
    await create("hopes", { containers: [{ name: "app", image: guarded, imagePullPolicy: "Never" }] });
    const waiting = (name: string, reason: string): Promise<corev1.Pod> =>
      until(name, (pod) => pod.status?.containerStatuses?.[0]?.state?.waiting?.reason === reason);
    await waiting("guesses", "ImagePullBackOff");
    await waiting("hopes", "ErrImageNeverPull");
    await create("knows-too", { containers, imagePullSecrets: [{ name: "login" }] });
    await until("knows-too", (pod) => pod.status?.phase === "Succeeded");
    // A login of the node is one of all its pods.
    await node.run("sh", "-c", 'echo "$1" > "$2"', "sh", login, `${node.directory}/kubelet/config.json`);
    await create("is-let-in", { containers });
    await until("is-let-in", (pod) => pod.status?.phase === "Succeeded");
  });
});
