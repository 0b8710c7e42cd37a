// An ordinary user's lab with subordinate IDs and delegated cgroups. To save time, the same lab has isolated nodes and, like WSL2, no nftables bridge family.
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { asOrdinaryUser, describeLab, eventually, Lab, type Outcome } from "./lab.js";
import { nftWithoutBridgeFamily } from "./limited-kernel.js";

/** Its entry point starts as root, takes over a volume and drops privileges, as those of the usual database images do. */
const manifests = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: database}
spec:
  securityContext: {fsGroup: 2000}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data}}
    - {name: scratch, emptyDir: {}}
    - {name: tools, hostPath: {path: /bin/busybox}}
  containers:
    - name: main
      image: lenj.local/web:1
      resources: {limits: {memory: 64Mi}}
      volumeMounts: [{name: data, mountPath: /data}, {name: tools, mountPath: /busybox}]
      readinessProbe: {periodSeconds: 1, timeoutSeconds: 30, exec: {command: [cat, /data/db/starts]}}
      command:
        - /busybox
        - sh
        - -ec
        - |
          echo db:x:999:999::/:/bin/sh >> /etc/passwd
          mkdir -p -m 700 /data/db && chown 999:999 /data/db
          exec su db -c '/busybox id -u >> /data/db/starts; exec sleep 3600'
    - name: sidecar
      image: lenj.local/web:1
      securityContext: {runAsUser: 65532}
      volumeMounts: [{name: scratch, mountPath: /scratch}, {name: tools, mountPath: /busybox}]
      command: [sleep, "3600"]
`;

describeLab("a rootless lab", () => {
  let home: string;
  let lab: Lab;
  let started: string;
  const inContainer = (name: string, script: string): Promise<Outcome> =>
    lab.kubectl(["exec", "database", "-c", name, "--", "/busybox", "sh", "-ec", script]);
  const onNode = (script: string): Promise<Outcome> => lab.lenj("shell", "node-1", "sh", "-ec", script);

  beforeAll(async () => {
    home = mkdtempSync(`${tmpdir()}/lenj-e2e-rootless-`);
    mkdirSync(`${home}/shared`);
    chmodSync(`${home}/shared`, 0o777);
    nftWithoutBridgeFamily(`${home}/bin`);
    lab = new Lab(`${home}/lab`);
    lab.prefix = [...asOrdinaryUser(home), "env", `PATH=${home}/bin:${process.env["PATH"]}`, `DOCKER_HOST=unix://${home}/none`];
    const mounts = ["--mount", `${home}/shared:/data`, "--mount", `${home}/shared:/mnt/read only:ro`];
    started = await lab.mustLenj("up", "--compact", "--nodes", "1", "--store-replicas", "1", "--isolate-nodes", ...mounts);
    await eventually("the pod to be admitted", () => lab.apply(manifests));
    await lab.must(["wait", "--for=condition=Ready", "pod/database", "--timeout=110s"]);
  }, 360_000);

  afterAll(async () => {
    await lab.down();
    rmSync(home, { recursive: true });
  }, 120_000);

  it("reports only what the host lacks", async () => {
    expect(started).toMatch(/This host lacks the nftables bridge family \([^)]*\) \[host-bridge-family\]\n.*Fix: /);
    const missing = (await lab.mustLenj("doctor")).match(/(?<=^missing +)\w[^:]+/gm);
    // Some hosts open the device only to root.
    const egress = statSync("/dev/net/tun").mode & 0o002 ? [] : ["slirp4netns with /dev/net/tun"];
    expect(missing).toEqual(["the nftables bridge family", ...egress, "Docker with Compose"]);
  }, 120_000);

  it("runs containers as other users and groups", async () => {
    expect((await inContainer("main", "cat /data/db/starts")).stdout).toBe("999\n");
    expect((await inContainer("sidecar", "touch /scratch/a; stat -c %u:%g /scratch/a")).stdout).toBe("65532:2000\n");
  }, 120_000);

  it("enforces limits and measures usage", async () => {
    const limit = "cd /sys/fs/cgroup; cat memory.max 2> /dev/null || cat memory/memory.limit_in_bytes";
    expect((await inContainer("main", limit)).stdout).toBe(`${64 * 2 ** 20}\n`);
    await eventually("the pod's metrics", async () => /^database +\d+m +\d+Mi/m.test(await lab.must(["top", "pods"])), 90_000);
  }, 120_000);

  it("shows an isolated node only its mounts", async () => {
    expect(await onNode(`test ! -e ${home}/shared; echo hello > /data/a; cat '/mnt/read only/a'`)).toMatchObject({ stdout: "hello\n" });
    expect(statSync(`${home}/shared/a`).uid).toBe(statSync(home).uid);
    expect((await onNode("touch '/mnt/read only/b'")).stderr).toContain("Read-only file system");
    // This user could not change the host's file even if the node were not separate.
    expect(await onNode("echo '# on the node' >> /etc/passwd")).toMatchObject({ code: 0 });
    expect(readFileSync("/etc/passwd", "utf8")).not.toContain("on the node");
  }, 120_000);

  it("partitions hosts and drops packets", async () => {
    const [store, registry] = ["10.200.0.11 2379", "10.200.0.1 5000"];
    const reaches = async (target: string): Promise<boolean> => (await onNode(`busybox nc -w 1 ${target} -e true`)).code === 0;
    const untilReached = (target: string): Promise<unknown> => eventually(`a connection to ${target}`, () => reaches(target));
    await lab.mustLenj("partition", "node-1");
    expect(await Promise.all([store, registry].map(reaches))).toEqual([false, false]);
    await lab.mustLenj("heal");
    await Promise.all([store, registry].map(untilReached));
    await lab.mustLenj("loss", "node-1", "100%");
    expect(await reaches(store)).toBe(false);
    await lab.mustLenj("clear", "--all");
    await untilReached(store);
  }, 180_000);

  it("lets a container replace a directory of its image", async () => {
    expect(await inContainer("main", "rm -r /usr/lib; mkdir /usr/lib; ls /usr/lib")).toEqual({ code: 0, stdout: "", stderr: "" });
  }, 120_000);

  it("saves, restores and purges the files of subordinate IDs", async () => {
    await lab.mustLenj("snapshot", "save", "first");
    await inContainer("main", "echo later >> /data/db/starts");
    await lab.mustLenj("rewind", "first");
    const read = async (): Promise<string> => (await inContainer("main", "stat -c %u /data/db/starts; cat /data/db/starts")).stdout;
    await eventually("the second start in the restored volume", async () => (await read()) === "999\n999\n999\n", 120_000);
    expect((await onNode("tail -n 1 /etc/passwd")).stdout).toBe("# on the node\n");
    await lab.down();
    expect(existsSync(lab.state)).toBe(false);
    expect(readFileSync(`${home}/shared/a`, "utf8")).toBe("hello\n");
  }, 360_000);
}, ["userNamespaces", "uidmap", "busybox", "slirp4netns", "tun"]);
