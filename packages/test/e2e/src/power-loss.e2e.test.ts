// docs/how-to/power-loss.md
import { readFileSync, writeFileSync } from "node:fs";
import { writeToolImage } from "./image-archive.js";
import { describeLab, eventually, type Lab } from "./lab.js";
import { Reader } from "./reader.js";

const manifests = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: writer }
spec:
  terminationGracePeriodSeconds: 0
  securityContext: { runAsUser: 1000, fsGroup: 1000 }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data } }
    - { name: scratch, emptyDir: {} }
    - { name: logs, hostPath: { path: /var/log } }
  containers:
    - name: writer
      image: example.com/tool:1
      volumeMounts: [{ name: data, mountPath: /data, subPath: part }, { name: scratch, mountPath: /scratch }, { name: logs, mountPath: /logs }]
`;

describeLab("volatile volumes", () => {
  let reader: Reader;
  let lab: Lab;
  const exec = (script: string) => lab.kubectl(["exec", "writer", "--", "/busybox", "sh", "-ec", script]);
  const execOnceUp = async (script: string): Promise<string> => {
    await eventually("the pod to run", async () => (await exec("true")).code === 0, 120_000);
    const { stdout, stderr } = await exec(script);
    return stdout + stderr;
  };
  const isMounted = async () =>
    readFileSync(`/proc/${(await lab.process("node-1/kubelet")).pid}/mountinfo`, "utf8").includes("fuse.lenj-volatile");

  beforeAll(async () => {
    reader = new Reader().rootlessIfRequested();
    lab = await reader.bringUp(["lenj up --compact"], "--nodes 1");
  }, 300_000);
  afterAll(() => reader.close(), 120_000);

  it("are given to an experiment, in which Redis loses acknowledged writes only without fsync", async () => {
    await reader.type("sh examples/chaos/image.sh redis > redis.tar && lenj image load redis.tar");
    const said = await reader.type("lenj experiment run examples/chaos/power-loss/redis.yaml").catch((error: Error) => error.message);
    expect(said.match(/(BROKEN|UNPROVEN).*|^(PASSED|FAILED|INCONCLUSIVE)/gm)).toEqual([
      expect.stringMatching(/client fast: \d+ lost write/),
      "FAILED",
    ]);
    expect(said).toMatch(/pvc\/chaos-power-loss\/data-redis-1 lost .* bytes in appendonlydir/);
    expect(said).not.toContain("loss of unsynced writes");
  }, 400_000);

  it("lose what was not synced, say so, and name the volume that kept its cache", async () => {
    await lab.mustLenj("down");
    await reader.type("lenj up --volatile-volumes");
    await lab.mustLenj("image", "load", writeToolImage(reader.folder, "tool"));
    await lab.apply(manifests);
    // A sync of another test, or the kernel's writeback, would save a single write.
    const appending = "while :; do echo x >> /scratch/log; echo x >> /data/log; sleep 0.01; done > /dev/null 2>&1 &";
    await execOnceUp(`echo synced | dd of=/data/kept conv=fsync 2> /dev/null; echo 1 > /data/log; echo 1 > /scratch/log; ${appending}`);
    const said = await reader.type("lenj power-off node-1 --lose torn --seed 7", { torn: "all" });
    expect(said).toMatch(/pod\/default\/writer\/scratch lost all that was not synced: \d+ bytes in log/);
    expect(said).toMatch(/pvc\/default\/data lost all that was not synced: \d+ bytes in part\/log/);
    await reader.type("lenj power on node-1");
    expect(await execOnceUp("cat /data/kept; stat -c %u /data/kept")).toBe("synced\n1000\n");
    expect(await lab.mustLenj("faults", "--all")).toContain("no loss of unsynced writes in pod/default/writer/logs (it is a hostPath)");
  }, 300_000);

  it("drop the data of a failed fsync, and report the error once to each open descriptor", async () => {
    const program = `const [one, other] = ["w+", "r"].map((flags) => fs.openSync("/data/wal", flags));
      const sync = (fd) => { try { fs.fsyncSync(fd); return "ok"; } catch ({ code }) { return code; } };
      let first;
      for (let tries = 0; tries < 5 && first !== "EIO"; tries++) { fs.ftruncateSync(one); fs.writeSync(one, Buffer.alloc(8192, 1), 0, 8192, 0); first = sync(one); }
      console.log(first, sync(one), sync(other), sync(other), fs.readFileSync("/data/wal").equals(Buffer.alloc(8192)));`;
    await lab.apply(`{ apiVersion: v1, kind: Pod, metadata: { name: db-0 }, spec: { terminationGracePeriodSeconds: 0, volumes: [{ name: data, emptyDir: {} }],
      containers: [{ name: db, image: "lenj.local/web:1", volumeMounts: [{ name: data, mountPath: /data }] }] } }`);
    await lab.must(["wait", "--for=condition=Ready", "pod/db-0", "--timeout=120s"]);
    await reader.type("lenj io-fault pod/db-0 --drop-dirty --for 5s", { "5s": "5m" });
    expect(await lab.must(["exec", "db-0", "--", "node", "-e", program])).toBe("EIO ok EIO ok true\n");
    expect(await lab.mustLenj("faults")).toMatch(/1 call .*dropped 8192 unsynced bytes in \/data\/wal/);
    await lab.must(["delete", "pod", "db-0"]);
  }, 300_000);

  it("have a file damaged while their pod is down, but none behind a link or in a hostPath", async () => {
    await execOnceUp("echo 0123456789 > /data/a.wal; echo 1 > /logs/lenj-test; ln -s /logs /data/link; truncate -s 9 /data/lenj-test");
    expect((await lab.lenj("kill", "pod/writer", "--damage", "**/lenj-test")).stderr).toContain("no file with data");
    await lab.mustLenj("kill", "pod/writer", "--hold");
    const own = { "db-0": "writer" };
    const flipped = await reader.type("lenj kill pod/db-0 --damage '/data/**/*.wal' --flip 3 --seed 7", own);
    expect(flipped).toMatch(/was already down; flipped 3 bits of \/data\/a.wal, at offset \d/);
    await lab.mustLenj("start", "pod/writer");
    expect(await execOnceUp("cat /data/a.wal")).not.toContain("0123456789\n");
    await reader.type("lenj kill pod/db-0 --damage '/data/**/*.wal' --truncate 100", { ...own, "100": "4" });
    expect(await lab.mustLenj("faults", "--all")).toContain("truncated /data/a.wal from 11 to 7 bytes");
    expect(await execOnceUp("wc -c < /data/a.wal")).toBe("7\n");
    await execOnceUp("echo 1 > /data/$(printf '\\377').odd");
    expect(await lab.mustLenj("kill", "pod/writer", "--damage", "/data/*.odd")).toContain("flipped 1 bit");
  }, 300_000);

  it("say that a pattern matched nothing, although the node was off at the last attempt", async () => {
    const faults = [
      { at: "1s", kill: "pod/writer", damage: "/data/typo" },
      { at: "4s", "power-off": "node-1", keepCache: true },
    ];
    writeFileSync(`${reader.folder}/typo.yaml`, JSON.stringify({ name: "typo", duration: "7s", load: { writes: {} }, faults }));
    const { stdout, stderr } = await lab.lenj("experiment", "run", `${reader.folder}/typo.yaml`);
    expect(stdout + stderr).toMatch(/was not injected: .*no file with data/);
  }, 300_000);

  it("lose nothing with --keep-cache, and are gone with their pod", async () => {
    await execOnceUp("echo unsynced > /data/new");
    expect(await lab.mustLenj("power-off", "node/all", "--keep-cache", "--for", "1s")).toBe("node-1 powered off (for 1 s)\n");
    expect(await execOnceUp("cat /data/new")).toBe("unsynced\n");
    expect(await isMounted()).toBe(true);
    await lab.must(["delete", "pod", "writer"]);
    await eventually("the volumes to be unmounted", async () => !(await isMounted()));
    expect(await lab.mustLenj("power-off", "node-1", "--lose", "all")).toContain("in pvc/default/data (it was unmounted");
  }, 300_000);

  it("are not mentioned once their PVC is deleted", async () => {
    await lab.mustLenj("power", "on", "node-1");
    await lab.apply(manifests);
    await execOnceUp("true");
    await lab.must(["delete", "-f", "-"], { input: manifests });
    await eventually("the volume to be deleted", async () => !(await isMounted()) && (await lab.must(["get", "pv", "-o", "name"])) === "");
    expect(await lab.mustLenj("power-off", "node-1")).not.toContain("pvc/default/data");
  }, 300_000);
}, ["fuse", "busybox", "redis"]);
