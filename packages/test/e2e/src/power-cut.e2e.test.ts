// What a command acknowledged is still there after a power cut of the host's disk. The tests share one lab, and run in order.
import { existsSync, lstatSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { TestRegistry } from "@lenj/runtime/testing";
import { writeToolImage } from "./image-archive.js";
import { asOrdinaryUser, describeLab, eventually, Lab, repository } from "./lab.js";
import { PowerCutDisk } from "./power-cut-disk.js";

const workloads = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 200Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: postgres }
spec:
  terminationGracePeriodSeconds: 1
  securityContext: { runAsUser: 65534 }
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
  containers:
    - name: postgres
      image: lenj.local/chaos/postgres:1
      env: [{ name: PGDATA, value: /data/postgres }]
      volumeMounts: [{ name: data, mountPath: /data }]
      command: [sh, -ec, "[ -e $PGDATA ] || initdb --username postgres --auth trust; exec postgres -k ''"]
---
apiVersion: v1
kind: Pod
metadata: { name: nginx }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: nginx
      image: lenj.local/chaos/web:1
      command: [sh, -ec]
      args:
        - |
          echo 'daemon off; master_process off; pid /tmp/pid; events {} http { access_log off; client_body_temp_path /tmp; proxy_temp_path /tmp;
            fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp; server { listen 80; return 200 served; } }' > /tmp/conf
          exec nginx -e stderr -c /tmp/conf
`;

describeLab("a power cut of the host", () => {
  let disk: PowerCutDisk;
  let lab: Lab;
  let fork: Lab;
  let registry: string;

  function labIn(name: string): Lab {
    const made = new Lab(`${disk.path}/${name}`);
    const user = process.env["LENJ_E2E_ROOTLESS"] === "1" ? asOrdinaryUser(disk.outside) : [];
    made.prefix = [...disk.prefix, ...user, "env", `XDG_STATE_HOME=${disk.path}/state`, `LENJ_CACHE=${disk.path}/cache`];
    made.kubeconfig = `${disk.view}/${name}/kubeconfig`;
    return made;
  }

  /** Cuts the power, and expects the same names and contents below `paths` as before. */
  async function expectKept(...paths: string[]): Promise<void> {
    const list = 'cd "$0" && find "$@" -printf "%p %y %m %l\\n" -type f -exec cksum {} + > "$0.list" && sort "$0.list"';
    const read = async (): Promise<string[]> => (await disk.must("sh", "-c", list, disk.path, ...paths)).split("\n");
    const before = await read();
    const pidFiles = ["lab", "fork"].map((name) => `${disk.view}/${name}/world.pid`).filter((file) => existsSync(file));
    const isLab = (pid: string): boolean =>
      pid !== "" && existsSync(`/proc/${pid}`) && readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("lenj-world-") && !killed.has(pid);
    const pids = pidFiles.map((file) => readFileSync(file, "utf8")).filter(isLab);
    await disk.cut(() => {
      for (const pid of pids) process.kill(Number(pid), "SIGKILL");
      for (const pid of pids) killed.add(pid);
    });
    expect(await read()).toEqual(before);
  }
  const killed = new Set<string>();

  /** An image archive whose file /version has this text. */
  const archiveOf = (version: string): string => writeToolImage(disk.outside, version);

  /** Resolves with the digest. */
  async function push(version: string): Promise<string> {
    const [digest, source] = [`${disk.outside}/digest`, `docker-archive:${archiveOf(version)}`];
    await disk.must("skopeo", "copy", "--dest-tls-verify=false", `--digestfile=${digest}`, source, `docker://${registry}/app:dev`);
    return readFileSync(digest, "utf8");
  }

  const start = (name: string, image: string): Promise<string> =>
    lab.must(["run", name, `--image=${image}`, '--overrides={"spec": {"terminationGracePeriodSeconds": 0}}']);
  const exec = (target: Lab, pod: string, ...command: string[]): Promise<string> =>
    eventually(`${pod} to run ${command[0]}`, () => target.must(["exec", pod, "--", ...command]), 120_000).catch(async (error: Error) => {
      const [events, logs] = await Promise.all([target.kubectl(["events"]), target.kubectl(["logs", pod])]);
      throw new Error([error.message, events.stdout, logs.stdout].join("\n"));
    });
  const versionOf = (pod: string, target = lab): Promise<string> => exec(target, pod, "/busybox", "cat", "/version");
  const sql = (query: string, target = lab): Promise<string> =>
    exec(target, "postgres", "psql", "-h", "localhost", "-U", "postgres", "-At", "-c", query);

  /** What the pods run and hold. Statuses may be from before the cut, so every value comes from a container. */
  async function observe(target: Lab): Promise<object> {
    const page = () => target.must(["get", "--raw", "/api/v1/namespaces/default/pods/nginx:80/proxy/"]);
    return {
      rows: await sql("select string_agg(word, ',') from words", target),
      nginx: await eventually("nginx to respond", page, 120_000),
      versions: await Promise.all(["pushed", "digest", "loaded"].map((pod) => versionOf(pod, target))),
      mounted: await exec(target, "loaded", "/busybox", "cat", "/mounted/version"),
    };
  }
  const saved = { rows: "saved\n", nginx: "served", versions: ["push-1", "push-2", "load-1"], mounted: "load-1" };

  beforeAll(async () => {
    disk = await PowerCutDisk.create(4 * 2 ** 30);
    [lab, fork] = [labIn("lab"), labIn("fork")];
  });

  afterAll(async () => {
    try {
      for (const one of [fork, lab]) await one.down();
    } finally {
      await disk.close();
    }
  }, 120_000);

  it("loses a file that was renamed without a sync, although another was synced later", async () => {
    await disk.must(
      "sh",
      "-c",
      'cd "$0" && echo old > lost && sync lost && echo new > draft && mv draft lost && echo new > kept && sync kept',
      disk.path,
    );
    await disk.cut(() => {});
    expect(["lost", "kept"].map((name) => readFileSync(`${disk.view}/${name}`, "utf8"))).toEqual(["", "new\n"]);
  });

  it("keeps a new lab", async () => {
    await lab.up("--compact", "--nodes", "1");
    await expectKept(
      "state",
      ...["lab.json", "pki", "kubeconfig", "kubeconfigs", "store-founded", "registry"].map((name) => `lab/${name}`),
    );
    expect(await lab.mustLenj("list")).toContain(lab.state);
  }, 200_000);

  it("keeps a merged kubeconfig behind a symbolic link, and no lock", async () => {
    for (const directory of ["kube", "dotfiles"]) await disk.must("mkdir", "-m", "777", `${disk.path}/${directory}`);
    writeFileSync(`${disk.view}/dotfiles/config`, "kind: Config\nusers: [{ name: mine, user: { token: mine } }]\n", { flush: true });
    symlinkSync("../dotfiles/config", `${disk.view}/kube/config`);
    await lab.mustLenj("kubeconfig", "merge", "--file", `${disk.path}/kube/config`);
    await expectKept("dotfiles", "lab/merged-kubeconfig.json");
    expect(lstatSync(`${disk.view}/kube/config`).isSymbolicLink()).toBe(true);
    expect(readFileSync(`${disk.view}/dotfiles/config`, "utf8")).toMatch(/mine.*client-key-data/s);
  }, 100_000);

  it("keeps loaded and pulled images, and the user's cache", async () => {
    for (const name of ["web", "postgres"]) {
      await disk.must("sh", "-c", 'sh "$0" "$1" > "$2"', `${repository}examples/chaos/image.sh`, name, `${disk.outside}/${name}.tar`);
      await lab.mustLenj("image", "load", `${disk.outside}/${name}.tar`);
    }
    await lab.mustLenj("image", "load", archiveOf("load-1"));
    await expectKept("lab/registry");
    const remote = new TestRegistry();
    await remote.listen({});
    try {
      await remote.add({ name: "shop/web:1", layers: [[{ header: { name: "a" }, content: "first" }]] });
      await lab.mustLenj("image", "pull", `${remote.host}/shop/web:1`);
    } finally {
      await remote.close();
    }
    await expectKept("lab/registry", "cache");
  }, 200_000);

  it("keeps changed settings, pushed images, and the layers that nodes unpacked", async () => {
    await lab.up("--component-arg", `apiserver:--audit-log-path=${disk.outside}/audit.log`);
    registry = `localhost:${JSON.parse(readFileSync(`${disk.view}/lab/lab.json`, "utf8")).ports.registry}`;
    await lab.apply(workloads);
    await sql("create table if not exists words as select 'saved' as word");
    await push("push-1");
    await start("pushed", `${registry}/app:dev`);
    const tool = "example.com/tool:1";
    const containers = [{ name: "tool", image: tool, volumeMounts: [{ name: "image", mountPath: "/mounted" }] }];
    const spec = { terminationGracePeriodSeconds: 0, containers, volumes: [{ name: "image", image: { reference: tool } }] };
    await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "loaded" }, spec }));
    expect([await versionOf("pushed"), await versionOf("loaded")]).toEqual(["push-1", "load-1"]);
    await start("digest", `${registry}/app@${await push("push-2")}`);
    expect(await observe(lab)).toEqual(saved);
    await expectKept("lab/lab.json", "lab/registry/pushed/blobs", "lab/registry/pushed/repositories", "lab/hosts/images/rootfs");
    await lab.up();
    expect(await observe(lab)).toEqual(saved);
  }, 400_000);

  it("keeps a snapshot, and a rewind to it with the images that its pods ran", async () => {
    // From here on, only the node has the image of the pod `pushed`.
    expect(await lab.mustLenj("image", "prune")).toContain("/app@sha256:");
    await lab.mustLenj("snapshot", "save", "before");
    await expectKept("lab/snapshots");
    await lab.up();
    await sql("insert into words values ('later')");
    await push("push-3");
    await lab.mustLenj("image", "load", archiveOf("load-2"));
    expect(await lab.mustLenj("image", "prune")).toContain("/app@sha256:");
    await lab.mustLenj("rewind", "before");
    await expectKept("lab/lab.json", "lab/registry/names.json", "lab/registry/pushed/repositories");
    await lab.up();
    expect(await observe(lab)).toEqual(saved);
    // The pod `loaded` still runs the image that had this tag before.
    await lab.mustLenj("image", "load", archiveOf("load-2"));
    await lab.mustLenj("snapshot", "save", "replaced");
    await lab.mustLenj("rewind", "replaced");
    expect(await observe(lab)).toEqual(saved);
    await lab.mustLenj("snapshot", "remove", "replaced");
  }, 400_000);

  it("keeps a fork, which has the snapshot's images and its own audit log", async () => {
    await push("push-4");
    await lab.mustLenj("down");
    const own = `--audit-log-path=${fork.state}/component-output/apiserver.audit.log`;
    expect(await lab.mustLenj("fork", "before", "--state", fork.state)).toContain(own);
    await expectKept("fork/lab.json", "fork/pki", "fork/registry", "fork/hosts/images/rootfs");
    await fork.up();
    expect(readFileSync(`${disk.view}/fork/lab.json`, "utf8")).toContain(own);
    expect(await observe(fork)).toEqual(saved);
    await fork.must(["run", "always", `--image=${registry}/app:dev`, "--image-pull-policy=Always"]);
    expect(await versionOf("always", fork)).toBe("push-2");
  }, 400_000);

  it("does not bring a removed snapshot back", async () => {
    await lab.mustLenj("snapshot", "remove", "before");
    await expectKept("lab/lab.json");
    expect(await lab.mustLenj("snapshot", "list")).toContain("No snapshots");
  }, 100_000);
}, ["loopDevices", "python", "skopeo", "busybox", "nginx", "postgres"]);
