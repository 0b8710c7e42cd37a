// What the store does with the directories and files that it is pointed at: relative ones, etcd's, and the user's.
import { type SpawnSyncReturns, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { programOf } from "@lenj/base/programs";
import { createEtcdClient } from "@lenj/etcd-client";
import { EtcdProcess, eventually, freePort, StoreCluster } from "../testing/index.js";

jest.setTimeout(120_000);

describe("the data directory", () => {
  let root: string;
  let backup: string;
  let usedByEtcd: string;
  let cwd: string;
  const closing: (() => Promise<unknown>)[] = [];

  const run = (command: string, ...args: string[]): SpawnSyncReturns<string> =>
    spawnSync(command, args, { cwd, env: { ...process.env, ETCDCTL_API: "3" }, encoding: "utf8", timeout: 60_000, killSignal: "SIGKILL" });
  const store = (...args: string[]): SpawnSyncReturns<string> => run(process.execPath, programOf("store"), ...args);

  function write(path: string, text: string): void {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }

  async function valueAt(endpoint: string): Promise<string | undefined> {
    await using client = createEtcdClient({ endpoints: [endpoint] });
    return (await eventually(() => client.range({ key: Buffer.from("key") }), 60_000)).kvs[0]?.value.toString();
  }

  async function createCluster(members: number): Promise<StoreCluster> {
    const cluster = await StoreCluster.create({ members });
    closing.push(() => cluster.close());
    return cluster;
  }

  async function refusalOf(cluster: StoreCluster): Promise<string> {
    cluster.start("s1");
    expect(await cluster.exitOf("s1")).toBe(1);
    expect(existsSync(join(cluster.folder, "s1/member/identity.json"))).toBe(false);
    return await eventually(() => Promise.resolve(/Cannot use the data directory.*/.exec(cluster.log("s1"))?.[0]));
  }

  function restoreWithEtcdctl(dataDir: string, ...flags: string[]): void {
    expect(run("etcdctl", "snapshot", "restore", backup, "--data-dir", dataDir, ...flags).status).toBe(0);
  }

  const etcdFiles = (dataDir: string): string[] =>
    ["snap", "wal"].flatMap((name) => {
      const directory = join(dataDir, "member", name);
      const hashOf = (file: string): string =>
        createHash("sha1")
          .update(readFileSync(join(directory, file)))
          .digest("hex");
      return readdirSync(directory).map((file) => `${file} ${hashOf(file)}`);
    });

  beforeAll(async () => {
    cwd = root = mkdtempSync(join(tmpdir(), "lenj-data-"));
    backup = join(root, "backup.db");
    const etcd = await EtcdProcess.start(root);
    usedByEtcd = etcd.dataDir;
    try {
      await using client = createEtcdClient({ endpoints: [etcd.clientURL] });
      await eventually(() => client.put({ key: Buffer.from("key"), value: Buffer.from("saved") }));
      expect(run("etcdctl", "--endpoints", etcd.clientURL, "snapshot", "save", backup).status).toBe(0);
    } finally {
      await etcd.close();
    }
  });

  beforeEach(() => {
    cwd = mkdtempSync(join(root, "case-"));
  });

  afterEach(async () => {
    for (const close of closing.splice(0)) await close();
  });

  afterAll(() => rmSync(root, { recursive: true, force: true }));

  it.each([
    { flags: [], created: "default.etcd", value: undefined },
    { flags: ["--data-dir", "a/b/../restored"], created: "a/restored", value: "saved" },
  ])("can be new and relative: $created", async ({ flags, created, value }) => {
    if (value !== undefined) expect(store("restore", backup, ...flags).status).toBe(0);
    const [clientURL, peerURL] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    const urls = ["--listen-client-urls", clientURL, "--advertise-client-urls", clientURL, "--listen-peer-urls", peerURL];
    const child = spawn(process.execPath, [programOf("store"), ...flags, ...urls], { cwd, stdio: "ignore" });
    closing.push(() => Promise.resolve(child.kill("SIGKILL")));
    expect(await valueAt(clientURL)).toBe(value);
    child.kill("SIGTERM");
    expect(await once(child, "exit")).toEqual([0, null]);
    expect(readdirSync(join(cwd, created, "member")).sort()).toEqual(["identity.json", "log", "state"]);
  });

  it("is imported once after etcdctl snapshot restore, and etcd's files stay as they are", async () => {
    const cluster = await createCluster(1);
    const [endpoint = ""] = cluster.endpoints;
    const member = join(cluster.folder, "s1/member");
    restoreWithEtcdctl(dirname(member));
    const before = etcdFiles(dirname(member));
    cluster.start("s1");
    expect(await valueAt(endpoint)).toBe("saved");
    expect(cluster.etcdctl(["put", "key", "changed"]).code).toBe(0);
    await cluster.signal("s1", "SIGTERM");
    // As after a crash while the parts of an import were being moved into place.
    for (const name of ["log", "identity.json"]) renameSync(join(member, name), join(member, "imported", name));
    cluster.start("s1");
    expect(await valueAt(endpoint)).toBe("changed");
    expect(etcdFiles(dirname(member))).toEqual(before);
  });

  it("is imported by several members only with the members that it was restored for", async () => {
    const cluster = await createCluster(2);
    for (const { name, peerURL } of cluster.addresses) {
      const flags = ["--name", name, "--initial-cluster", cluster.initialCluster(), "--initial-advertise-peer-urls", peerURL];
      restoreWithEtcdctl(join(cluster.folder, name), ...flags);
    }
    const alone = await createCluster(1);
    cpSync(join(cluster.folder, "s1"), join(alone.folder, "s1"), { recursive: true });
    expect(await refusalOf(alone)).toContain("Pass the --initial-cluster of the restore");
    cluster.startAll();
    for (const endpoint of cluster.endpoints) expect(await valueAt(endpoint)).toBe("saved");
  });

  it("is refused once etcd has used it, with a command that works", async () => {
    const cluster = await createCluster(1);
    cpSync(usedByEtcd, join(cluster.folder, "s1"), { recursive: true });
    const [, command = ""] = /`lenj-store (restore \S+\/snap\/db [^`]*)`/.exec(await refusalOf(cluster)) ?? [];
    expect(store(...command.split(" ")).stdout).toContain("Restored NEW_DIRECTORY");
    expect(etcdFiles(join(cluster.folder, "s1"))).toEqual(etcdFiles(usedByEtcd));
  });

  it("is refused when etcd has written to it after a restore", async () => {
    const urls = ["--initial-cluster", `etcd=${EtcdProcess.peerURL}`, "--initial-advertise-peer-urls", EtcdProcess.peerURL];
    restoreWithEtcdctl(join(cwd, "data"), "--name", "etcd", ...urls);
    const etcd = await EtcdProcess.start(cwd);
    closing.push(() => etcd.close());
    expect(await valueAt(etcd.clientURL)).toBe("saved");
    await etcd.close();
    const cluster = await createCluster(1);
    cpSync(etcd.dataDir, join(cluster.folder, "s1"), { recursive: true });
    expect(await refusalOf(cluster)).toContain("etcdctl snapshot save");
  });

  it("opens with a warning when it holds a cluster next to etcd's files", async () => {
    const cluster = await createCluster(1);
    cluster.start("s1");
    await eventually(() => Promise.resolve(cluster.etcdctl(["put", "key", "own"]).code === 0 || undefined));
    await cluster.signal("s1", "SIGTERM");
    restoreWithEtcdctl("restored");
    cpSync(join(cwd, "restored"), join(cluster.folder, "s1"), { recursive: true });
    cluster.start("s1");
    expect(await valueAt(cluster.endpoints[0] ?? "")).toBe("own");
    expect(cluster.log("s1")).toContain("also holds files of etcd");
  });

  it("does not become an empty cluster after an interrupted restore, which can be repeated", async () => {
    const cluster = await createCluster(1);
    const dataDir = join(cluster.folder, "s1");
    write(join(dataDir, "member.restoring/created-by-lenj-store"), "");
    write(join(dataDir, "member.restoring/state/CURRENT"), "incomplete");
    expect(await refusalOf(cluster)).toContain("Run lenj-store restore again");
    expect(store("restore", backup, "--data-dir", dataDir).status).toBe(0);
    expect(readdirSync(dataDir)).toEqual(["member"]);
  });

  it("keeps files that the store did not create", async () => {
    const cluster = await createCluster(1);
    const files = [join(cluster.folder, "s1/member/log/000001.log"), join(cwd, "into/member.restoring/notes"), join(cwd, "notes")];
    for (const file of [...files, join(cwd, "new.db.part")]) write(file, "mine");
    expect(await refusalOf(cluster)).toContain("lenj-store did not create");
    expect(store("restore", backup, "--data-dir", "into").stderr).toContain("not empty");

    const source = await createCluster(1);
    source.startAll();
    await source.becomeHealthy();
    const save = (file: string): SpawnSyncReturns<string> => store("snapshot", "save", file, "--endpoints", source.endpoints.join());
    expect(save("notes").stderr).toContain("notes exists and is not a snapshot");
    expect([save("new.db").status, save("new.db").status]).toEqual([0, 0]);
    for (const file of [...files, join(cwd, "new.db.part")]) expect(readFileSync(file, "utf8")).toBe("mine");
  });
});
