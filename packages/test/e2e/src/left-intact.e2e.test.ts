// What faults and experiments must leave as it was: the host's files, the user's objects, and the lab that is explored.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, linkSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { describeLab, eventually, type Lab, lenjProgram } from "./lab.js";
import { Reader } from "./reader.js";

const volume = (name: string, path: string): string => `
{ apiVersion: v1, kind: PersistentVolume, metadata: { name: ${name} },
  spec: { capacity: { storage: 1Mi }, accessModes: [ReadWriteOnce], storageClassName: ${name}, hostPath: { path: ${path}, type: DirectoryOrCreate } } }
---
{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: ${name} },
  spec: { accessModes: [ReadWriteOnce], storageClassName: ${name}, resources: { requests: { storage: 1Mi } } } }
---`;
/** /srv/shared is the host's, and /var/lib/alias leads to it. */
const paths = { direct: "/srv/shared", above: "/srv", alias: "/var/lib/alias", own: "/var/lib/own", linked: "/var/lib/linked" };
const pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "db" },
  spec: {
    terminationGracePeriodSeconds: 0,
    volumes: Object.keys(paths).map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    containers: [
      {
        name: "db",
        image: "lenj.local/web:1",
        volumeMounts: [
          ...Object.keys(paths).map((name) => ({ name, mountPath: `/${name}` })),
          { name: "direct", mountPath: "/part", subPath: "part" },
          { name: "linked", mountPath: "/twice" },
        ],
      },
    ],
  },
};

describeLab("a lab and its host", () => {
  let reader: Reader;
  let lab: Lab;
  const write = (name: string, text: string): string => {
    writeFileSync(`${reader.folder}/${name}`, text);
    chmodSync(`${reader.folder}/${name}`, 0o666);
    return `${reader.folder}/${name}`;
  };
  const read = (name: string): string => readFileSync(`${reader.folder}/${name}`, "utf8");
  const inPod = (program: string): Promise<string> => lab.must(["exec", "db", "--", "node", "-p", program]);
  const restarts = async (): Promise<number | undefined> =>
    (await lab.get<corev1.Pod>("pod/db")).status?.containerStatuses?.[0]?.restartCount;

  beforeAll(async () => {
    reader = new Reader().rootlessIfRequested();
    await reader.type("mkdir -p shared/part");
    const flags = `--nodes 1 --volatile-volumes --mount ${reader.folder}/shared:/srv/shared`;
    lab = await reader.bringUp(["lenj up --compact"], flags);
  }, 300_000);
  afterAll(() => reader.close(), 120_000);

  it("refuse to damage a file of the host, however the pod reaches it", async () => {
    const lib = `${lab.state}/hosts/node-1/lib`;
    symlinkSync("/srv/shared", `${lib}/alias`);
    mkdirSync(`${lib}/linked`);
    write("shared/part/a.db", "host");
    linkSync(write("b.db", "host"), `${lib}/linked/b.db`);
    await lab.apply([...Object.entries(paths).map(([name, path]) => volume(name, path)), JSON.stringify(pod)].join("\n"));
    await lab.must(["wait", "--for=condition=Ready", "pod/db", "--timeout=120s"]);
    const damage = async (pattern: string): Promise<string> => (await lab.lenj("kill", "pod/db", "--damage", pattern)).stderr;
    for (const directory of ["direct", "above", "alias", "part"])
      expect(await damage(`/${directory}/**.db`)).toMatch(/a\.db is a file of the host/);
    expect(await damage("/linked/*")).toContain("/linked/b.db has a hard link outside");
    expect([read("shared/part/a.db"), read("b.db"), await restarts()]).toEqual(["host", "host", 0]);
  }, 300_000);

  it("keep the unsynced writes to such files in a power-off", async () => {
    await inPod(`for (const file of ["/part/a.db", "/linked/b.db", "/own/c.db"]) fs.writeFileSync(file, "unsynced")`);
    await lab.mustLenj("power-off", "node-1", "--lose", "all");
    const said = await lab.mustLenj("faults", "--all");
    expect(said).toContain("pvc/default/above (it has files of the host");
    expect(said).toContain("pvc/default/linked (its file b.db has a hard link outside it)");
    expect(said).not.toContain("pvc/default/own (");
    expect([read("shared/part/a.db"), read("b.db")]).toEqual(["unsynced", "unsynced"]);
    await lab.mustLenj("power", "on", "node-1");
  }, 300_000);

  it("damage a file on the node, whose hard links are in its volume", async () => {
    const program = `fs.writeFileSync("/own/d.db", "data"); fs.linkSync("/own/d.db", "/own/d.backup")`;
    await eventually("the pod to run", () => inPod(program).then(Boolean, () => false), 120_000);
    expect(await lab.mustLenj("kill", "pod/db", "--damage", "/own/d.db")).toContain("flipped 1 bit");
    await lab.must(["delete", "pod", "db"]);
  }, 300_000);

  it("restore the objects that an experiment changes", async () => {
    await lab.must(["create", "configmap", "settings", "--from-literal=a=mine"]);
    await lab.must(["create", "deployment", "web", "--image=lenj.local/web:1", "--replicas=0"]);
    const settings = (rest: string): string => `{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings }, ${rest} }`;
    write("one.yaml", settings("data: { a: one, b: one }"));
    write("two.yaml", settings("data: { a: two, c: two }"));
    const setup = '[{ apply: two.yaml }, { rollout: deployment/web, image: "lenj.local/web:2" }, { scale: deployment/web, replicas: 1 }]';
    const file = write("change.yaml", `{ name: change, duration: 1s, manifests: [one.yaml], setup: ${setup}, load: { writes: {} } }`);
    const { spec } = await lab.get<appsv1.Deployment>("deployment/web");
    expect((await lab.lenj("experiment", "run", file)).stdout).toContain("Saved as");
    write("one.yaml", settings("immutable: true"));
    expect((await lab.lenj("experiment", "run", file)).stderr).toContain("ConfigMap default/settings would change, which cannot be undone");
    const { data, metadata } = await lab.get<corev1.ConfigMap>("configmap/settings");
    expect([data, metadata?.annotations]).toEqual([{ a: "mine" }, undefined]);
    expect((await lab.get<appsv1.Deployment>("deployment/web")).spec).toEqual(spec);
  }, 300_000);

  it("refuse an exploration that could reach them", async () => {
    const { ingress } = (JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: { ingress: number[] } }).ports;
    const file = write("port.yaml", `{ name: port, duration: 1s, probes: [{ name: a, http: "http://localhost:${ingress[0]}/" }] }`);
    expect((await lab.lenj("experiment", "explore", file)).stderr).toContain(`could write to the mounted ${reader.folder}/shared`);
    await lab.mustLenj("down");
    await lab.up("--mount", `${reader.folder}/shared:/srv/shared:ro`);
    expect((await lab.lenj("experiment", "explore", file)).stderr).toContain(`uses localhost:${ingress[0]}, which leads to the lab`);
  }, 300_000);

  it("are not touched by an exploration, whose fork goes when it is killed", async () => {
    const pids = async (): Promise<unknown[]> => (await lab.processes()).map(({ pid }) => pid);
    const before = await pids();
    const setup = "[{ run: 'kubectl create configmap once && lenj kill scheduler-1 && sh leaks.sh; echo $LENJ_STATE > fork' }]";
    write("leaks.sh", `node ${lenjProgram} --state ${lab.state} kill scheduler-1 2> refusal; echo "$ETCDCTL_KEY" > key`);
    const file = write(
      "long.yaml",
      `{ name: long, duration: 10m, setup: ${setup.replace("lenj", `node ${lenjProgram}`)}, load: { writes: {} } }`,
    );
    const [program = "", ...args] = [...lab.prefix, process.execPath, lenjProgram, "--state", lab.state, "experiment", "explore", file];
    const env = { ...process.env, ETCDCTL_KEY: `${lab.state}/pki/etcd/client.key` };
    const explorer = spawn(program, args, { detached: true, stdio: ["ignore", "ignore", "inherit"], env });
    const exited = once(explorer, "exit");
    try {
      await eventually("the setup to run", async () => existsSync(`${reader.folder}/fork`) && read("fork") !== "", 240_000);
    } finally {
      process.kill(-Number(explorer.pid), "SIGKILL");
      await exited;
    }
    expect([read("refusal"), read("key")]).toEqual([
      expect.stringContaining("an attempt on its fork"),
      `${read("fork").trim()}/pki/etcd/client.key\n`,
    ]);
    await eventually("the fork to be removed", async () => !existsSync(read("fork").trim()), 120_000);
    expect((await lab.kubectl(["get", "configmap", "once"])).stderr).toContain("not found");
    expect([await pids(), await lab.mustLenj("snapshot", "list")]).toEqual([before, expect.stringContaining("No snapshots")]);
  }, 400_000);
}, ["fuse"]);
