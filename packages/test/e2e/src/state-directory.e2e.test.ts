// One lab in an awkward place: a user's own directory with a space, a comma and a colon in its path, on a small disk.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describeLab, eventually, Lab, lenjProgram, run } from "./lab.js";

const slots = 300;
/** Writes a round number to each file in turn, and creates and removes other files meanwhile. */
const writer = `const fs = require("fs"); const files = Array.from({ length: ${slots} }, (_, n) => fs.openSync("/v/slot-" + n, "w"));
let round = 0; setInterval(() => { round++;
  for (const file of files) fs.writeSync(file, String(round).padStart(9), 0);
  fs.writeFileSync("/v/temp-" + round, "x"); fs.rmSync("/v/temp-" + (round - 20), { force: true }); }, 1);`;
const pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "writer" },
  spec: {
    terminationGracePeriodSeconds: 1,
    volumes: [{ name: "v", emptyDir: {} }],
    containers: [{ name: "c", image: "lenj.local/web:1", command: ["node", "-e", writer], volumeMounts: [{ name: "v", mountPath: "/v" }] }],
  },
};

describeLab("a lab in a user's directory", () => {
  let disk: string;
  let lab: Lab;
  let started: string;
  let volume: string;

  const roundsIn = (hosts: string): number[] =>
    Array.from({ length: slots }, (_, n) => Number(readFileSync(`${hosts}/${volume}/slot-${n}`, "utf8")));
  const round = (): number => roundsIn(`${lab.state}/hosts`)[0] ?? 0;
  const writerAdvances = async (): Promise<void> => {
    const before = round();
    await eventually("the writer to advance", async () => round() > before + 30);
  };
  const revision = async (): Promise<number> =>
    Number(JSON.parse(await lab.must(["get", "--raw", "/api/v1/configmaps"])).metadata.resourceVersion);

  beforeAll(async () => {
    disk = mkdtempSync(`${tmpdir()}/lenj-e2e-disk-`);
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=700M", "lenj-test", disk]);
    lab = new Lab(`${disk}/Example, Inc/homework:04 (it's)`);
    mkdirSync(`${lab.state}/logs`, { recursive: true });
    for (const file of ["notes.txt", "logs/app.log"]) writeFileSync(`${lab.state}/${file}`, "mine");
    started = await lab.mustLenj("up", "--compact", "--nodes", "1");
  }, 200_000);

  afterAll(async () => {
    await lab.lenj("down", "--purge");
    execFileSync("umount", ["--lazy", disk]);
    rmSync(disk, { recursive: true });
  }, 60_000);

  it("prints an export line that works, and runs pods", async () => {
    const line = /export KUBECONFIG=.*/.exec(started)?.[0];
    lab.kubeconfig = (await run("sh", ["-c", `${line}; printf %s "$KUBECONFIG"`])).stdout;
    expect(await lab.mustLenj("kubectl", "get", "nodes")).toContain("node-1");
    await lab.must(["wait", "--for=create", "serviceaccount/default", "--timeout=60s"]);
    await lab.apply(JSON.stringify(pod));
    await lab.must(["wait", "--for=condition=Ready", "pod/writer", "--timeout=120s"]);
    volume = `node-1/kubelet/pods/${await lab.must(["get", "pod/writer", "-o", "jsonpath={.metadata.uid}"])}/volumes/kubernetes.io~empty-dir/v`;
    await eventually("the first round", async () => round() > 0);
  }, 200_000);

  it("saves a busy volume as of one instant", async () => {
    for (const name of ["a", "b"]) {
      await writerAdvances();
      await lab.mustLenj("snapshot", "save", name);
      const rounds = roundsIn(`${lab.state}/snapshots/${name}/hosts`);
      expect(rounds).toEqual(rounds.toSorted((x, y) => y - x));
      expect(Math.max(...rounds) - Math.min(...rounds)).toBeLessThanOrEqual(1);
    }
    await writerAdvances();
  }, 200_000);

  it("resumes the pods when a save is killed", async () => {
    const save = spawn(process.execPath, [lenjProgram, "--state", lab.state, "snapshot", "save", "c"]);
    await once(save.stdout, "data");
    save.kill("SIGKILL");
    await writerAdvances();
    await eventually("another save", async () => (await lab.lenj("snapshot", "save", "d")).code === 0);
    expect(readdirSync(`${lab.state}/snapshots`).filter((name) => name !== "c")).toEqual(["a", "b", "d"]);
    await lab.must(["delete", "pod", "writer"]);
    await lab.mustLenj("snapshot", "save", "idle");
  }, 200_000);

  it("never goes back to a resource version, and keeps static pod manifests", async () => {
    const manifest = `${lab.state}/hosts/node-1/manifests/.draft.yaml`;
    writeFileSync(manifest, "mine");
    await lab.mustLenj("rewind", "idle");
    for (let n = 0; n < 5; n++) await lab.must(["create", "configmap", `between-${n}`]);
    const seen = await revision();
    await lab.mustLenj("rewind", "idle");
    expect(await revision()).toBeGreaterThan(seen + 1_000_000);
    const watch = await lab.kubectl(["get", "--raw", `/api/v1/configmaps?watch=1&timeoutSeconds=5&resourceVersion=${seen}`]);
    expect(watch.stdout + watch.stderr).toMatch(/"code":410|too old/);
    expect(readFileSync(manifest, "utf8")).toBe("mine");
  }, 300_000);

  it("names a full disk, and recovers when there is space again", async () => {
    await run("sh", ["-c", 'cat /dev/zero > "$0/fill"', disk]);
    const write = (name: string) =>
      lab.kubectl(["create", "configmap", name, `--from-literal=a=${"x".repeat(100_000)}`, "--request-timeout=5s"]);
    let n = 0;
    await eventually("a write to fail", async () => (await write(`full-${n++}`)).code !== 0);
    await lab.mustLenj("kill", "apiserver-1");
    expect(await lab.status()).toContain("the disk that holds the state directory is full");
    const up = await lab.lenj("up");
    expect(up.code).toBe(1);
    expect(up.stdout).not.toMatch(/api-server: serving|leader|is ready/);
    expect(up.stderr).toContain("is full");
    rmSync(`${disk}/fill`);
    await eventually("a write to succeed", async () => (await write(`free-${n++}`)).code === 0, 120_000);
    await eventually("the lab to be healthy", async () => !(await lab.mustLenj("status")).includes("Unhealthy:"), 120_000);
  }, 400_000);

  it("says why a start cannot succeed", async () => {
    await lab.mustLenj("down");
    writeFileSync(`${lab.state}/pki/sa.key`, "not a key");
    expect(await lab.lenj("up")).toMatchObject({ code: 1, stderr: expect.stringContaining(`${lab.state}/pki/sa.key is damaged`) });
    rmSync(`${lab.state}/pki/sa.key`);
    const up = await lab.lenj("up", "--component-arg", `apiserver:--service-account-signing-key-file=${lab.state}/notes.txt`);
    expect(up.code).toBe(1);
    expect(up.stderr).toMatch(/did not start: apiserver-1 keeps exiting \(exit code 1: .+\)/);
  }, 200_000);

  it("purges only its own files", async () => {
    expect(await lab.mustLenj("down", "--purge")).toContain("logs, notes.txt");
    expect(readdirSync(lab.state, { recursive: true }).sort()).toEqual(["logs", "logs/app.log", "notes.txt"]);
    expect(existsSync(lab.kubeconfig)).toBe(false);
  }, 100_000);
});
