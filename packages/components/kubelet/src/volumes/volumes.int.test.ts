// What containers find in their volumes, on both runtimes.
import type { corev1 } from "@lenj/proto/k8s";
import { describeEachRuntime, NodeSandbox } from "../testing/node-sandbox.js";

jest.setTimeout(120_000);

describeEachRuntime(
  "volumes of pods",
  (runtime, image) => {
    let node: NodeSandbox;
    const read = (name: string): Promise<corev1.Pod | undefined> => node.get<corev1.Pod>("pods", "default", name);
    const configMap = (color: string): corev1.ConfigMap => ({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "app", namespace: "default" },
      data: { "app.conf": color },
    });

    beforeAll(async () => {
      node = await NodeSandbox.start({ runtime, flags: ["--sync-frequency=1s"] });
      await node.create("configMaps", configMap("blue"));
      await node.create("secrets", {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: "key", namespace: "default" },
        data: { key: Buffer.from("hush").toString("base64") },
      } as corev1.Secret);
    });
    afterAll(async () => {
      await node?.close();
    });

    function pod(name: string, script: string, spec: Partial<corev1.PodSpec>, container: Partial<corev1.Container>): corev1.Pod {
      return {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name, namespace: "default", uid: `uid-${name}` },
        spec: {
          nodeName: "n1",
          restartPolicy: "Never",
          terminationGracePeriodSeconds: 1,
          containers: [{ name: "c", image, command: ["sh", "-c", script], ...container }],
          ...spec,
        },
      };
    }

    /** The container's last words. */
    async function told(
      name: string,
      script: string,
      spec: Partial<corev1.PodSpec>,
      container: Partial<corev1.Container>,
    ): Promise<string[]> {
      await node.create("pods", pod(name, `(${script}) > /dev/termination-log 2>&1`, spec, container));
      const ended = await node.until(
        async () => (await read(name))?.status?.containerStatuses?.[0]?.state?.terminated,
        (state) => state !== undefined,
      );
      return (ended?.message ?? "").trim().split("\n");
    }

    it("mounts volumes inside those that are read-only", async () => {
      const volumes = [
        { name: "map", configMap: { name: "app" } },
        { name: "secret", secret: { secretName: "key" } },
        { name: "data", emptyDir: {} },
      ];
      const volumeMounts = [
        { name: "map", mountPath: "/etc/app/" },
        { name: "secret", mountPath: "/etc/app/tls" },
        { name: "data", mountPath: "/etc/app/tls/deep/er" },
      ];
      expect(
        await told("nested", "cat /etc/app/tls/key; touch /etc/app/tls/deep/er/new && echo ' written'", { volumes }, { volumeMounts }),
      ).toEqual(["hush written"]);
    });

    it("gives a local directory to the pod's group unless it only reads, with the volume's options and group", async () => {
      const path = `${node.directory}/disk`;
      await node.run("sh", "-c", `mkdir -m 755 ${path}; echo old > ${path}/old`);
      const annotations = { "pv.beta.kubernetes.io/gid": "77" };
      await node.create<corev1.PersistentVolume>("persistentVolumes", {
        metadata: { name: "disk", annotations },
        spec: { local: { path }, mountOptions: ["noexec"], claimRef: { uid: "uid-disk" } },
      });
      await node.create<corev1.PersistentVolumeClaim>("persistentVolumeClaims", {
        metadata: { name: "stranger-disk", namespace: "default", uid: "uid-disk" },
        spec: { volumeName: "disk" },
        status: { phase: "Bound" },
      });
      const volumeMounts = [{ name: "disk", mountPath: "/disk" }];
      const script = "id -G; busybox stat -c '%g %a' /disk/old; grep ' /disk ' /proc/mounts | grep -c noexec";
      const claimed = (readOnly: boolean): Partial<corev1.PodSpec> => ({
        securityContext: { runAsUser: 5, runAsGroup: 5, fsGroup: 66 },
        volumes: [{ name: "disk", persistentVolumeClaim: { claimName: "stranger-disk", readOnly } }],
      });
      // runc drops a mount's options when it makes it read-only.
      expect(await told("reader", script, claimed(true), { volumeMounts })).toEqual([
        "5 66 77",
        "0 644",
        runtime === "lenj" ? "1" : expect.any(String),
      ]);
      await node.until(
        () => node.run("grep", "-c", "uid-reader/volumes", "/proc/mounts"),
        ({ text }) => text.trim() === "0",
      );
      expect(await told("writer", script, claimed(false), { volumeMounts })).toEqual(["5 66 77", "66 664", "1"]);
      // Its ephemeral volume has the name of that claim.
      await node.create("pods", pod("stranger", "true", { volumes: [{ name: "disk", ephemeral: {} }] }, { volumeMounts }));
      await node.until(
        () => node.list<corev1.Event>("events"),
        (events) =>
          events.some(({ message }) =>
            message?.endsWith("PVC default/stranger-disk was not created for pod default/stranger (pod is not owner)"),
          ),
      );
      await node.call("delete", "pods", "default", "stranger");
      expect((await node.run("cat", `${path}/old`)).text).toBe("old\n");
    });

    if (runtime === "lenj")
      it("leaves a volume's files alone when its pod goes, also where the kubelet's directory lies behind a link", async () => {
        await node.run("ln", "-s", "kubelet", `${node.directory}/linked`);
        await node.call("restart", "--sync-frequency=1s", `--root-dir=${node.directory}/linked`);
        const volumes = ["disk", "again"].map((name) => ({ name, persistentVolumeClaim: { claimName: "stranger-disk" } }));
        const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
        await node.run("ln", "-s", `${node.directory}/runtime.log`, `${node.directory}/disk/out`);
        expect(
          await told("linked", "busybox stat -c %g /again/old", { volumes, securityContext: { fsGroup: 88 } }, { volumeMounts }),
        ).toEqual(["88"]);
        await node.until(
          () => node.run("test", "-e", `${node.directory}/kubelet/pods/uid-linked`),
          ({ code }) => code === 1,
        );
        expect((await node.run("sh", "-c", `cd ${node.directory}/disk; cat old; stat -L -c %g out`)).text).toBe("old\n0\n");
        await node.call("restart", "--sync-frequency=1s");
      });

    it("shows single files of objects, writable sub-paths of the pod's own directories, and memory as large as allowed", async () => {
      const script = `
cat /etc/resolv.conf /etc/secret /etc/projected /etc/downward
touch /data/mine && echo " data"
touch /etc/all/mine 2>/dev/null || echo read-only
busybox stat -f -c %T /etc/downward
busybox df -k /memory | tail -1 | tr -s " " | busybox cut -d" " -f2`;
      const mount = (name: string, mountPath: string, subPath?: string): corev1.VolumeMount => ({
        name,
        mountPath,
        ...(subPath === undefined ? {} : { subPath }),
      });
      await node.create(
        "pods",
        pod(
          "shows",
          `(${script}) > /dev/termination-log 2>&1`,
          {
            securityContext: { runAsUser: 1000 },
            volumes: [
              { name: "map", configMap: { name: "app" } },
              { name: "secret", secret: { secretName: "key" } },
              {
                name: "projected",
                projected: { sources: [{ configMap: { name: "app", items: [{ key: "app.conf", path: "deep/er" }] } }] },
              },
              { name: "downward", downwardAPI: { items: [{ path: "name", fieldRef: { fieldPath: "metadata.name" } }] } },
              { name: "data", emptyDir: {} },
              { name: "memory", emptyDir: { medium: "Memory" } },
            ],
          },
          {
            resources: { limits: { memory: "48Mi" } },
            env: [{ name: "WHERE", value: "of/mine" }],
            volumeMounts: [
              mount("map", "/etc/resolv.conf", "app.conf"),
              mount("secret", "/etc/secret", "key"),
              mount("projected", "/etc/projected", "deep/er"),
              mount("downward", "/etc/downward", "name"),
              { name: "data", mountPath: "/data", subPathExpr: "$(WHERE)" },
              mount("map", "/etc/all"),
              mount("memory", "/memory"),
            ],
          },
        ),
      );
      const ended = await node.until(
        () => read("shows"),
        (value) => value?.status?.containerStatuses?.[0]?.state?.terminated !== undefined,
      );
      const message = ended?.status?.containerStatuses?.[0]?.state?.terminated?.message;
      expect(message?.trim().split("\n")).toEqual(["bluehushblueshows data", "read-only", "tmpfs", String(48 * 1024)]);
    });

    it("keeps what containers did to their directories, and shows a restarted container the present file", async () => {
      const script = 'chmod 700 /data; cat /etc/app.conf >> /data/seen; trap "exit 1" TERM; while :; do sleep 0.1; done';
      await node.create(
        "pods",
        pod(
          "restarts",
          script.replace("chmod", "busybox chmod"),
          {
            restartPolicy: "Always",
            volumes: [
              { name: "map", configMap: { name: "app" } },
              { name: "late", configMap: { name: "late", optional: true } },
              { name: "data", emptyDir: {} },
            ],
          },
          {
            volumeMounts: [
              { name: "map", mountPath: "/etc/app.conf", subPath: "app.conf" },
              { name: "late", mountPath: "/etc/late" },
              { name: "data", mountPath: "/data" },
            ],
          },
        ),
      );
      const volumes = `${node.directory}/kubelet/pods/uid-restarts/volumes`;
      const shell = async (script: string): Promise<string> => (await node.run("sh", "-c", script)).text.trim();
      await node.until(
        () => shell(`cat ${volumes}/kubernetes.io~empty-dir/data/seen`),
        (text) => text === "blue",
      );
      await node.call("update", "configMaps", { ...(await node.get("configMaps", "default", "app")), ...configMap("green") });
      await node.create("configMaps", { ...configMap("here"), metadata: { name: "late", namespace: "default" } });
      // Several syncs went by when both have arrived.
      await node.until(
        () => shell(`cat ${volumes}/kubernetes.io~configmap/map/app.conf ${volumes}/kubernetes.io~configmap/late/app.conf`),
        (text) => text === "greenhere",
      );
      expect(await shell(`stat -c %a ${volumes}/kubernetes.io~empty-dir/data`)).toBe("700");
      await shell("kill $(pgrep -f 'cat /etc/app.conf')");
      await node.until(
        () => shell(`cat ${volumes}/kubernetes.io~empty-dir/data/seen`),
        (text) => text === "bluegreen",
      );
    });

    it("removes a pod although one of its mounts shows a link that leads nowhere", async () => {
      const directory = `${node.directory}/kubelet/pods/uid-restarts`;
      const bind = `
const fs = require("node:fs");
fs.symlinkSync("nowhere", "${directory}/link");
fs.writeFileSync("${directory}/volume-subpaths/dangling", "");
const fd = fs.openSync("${directory}/link", 0o10000000 | fs.constants.O_NOFOLLOW);
const target = "${directory}/volume-subpaths/dangling";
require("node:child_process").execFileSync("mount", ["--no-canonicalize", "--bind", "/proc/self/fd/3", target], { stdio: ["ignore", "inherit", "inherit", fd] });`;
      expect(await node.run(process.execPath, "-e", bind)).toEqual({ code: 0, text: "" });
      await node.call("delete", "pods", "default", "restarts");
      await node.until(
        () => read("restarts"),
        (value) => value === undefined,
      );
      expect((await node.run("grep", "-c", "uid-restarts", "/proc/self/mountinfo")).text.trim()).toBe("0");
    });
  },
  ["procps"],
);
