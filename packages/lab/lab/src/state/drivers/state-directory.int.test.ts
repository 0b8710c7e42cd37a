// The command never deletes or overwrites what it did not create. No lab is started here.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { lenjPath } from "@lenj/base/installation";
import { listenLocally } from "../../backends/namespaces/drivers/lab-namespaces.js";

const main = lenjPath("dist/programs/cli.js");
const earlierLab = fileURLToPath(new URL("../../../testdata/format-1.tgz", import.meta.url));
const project = { "notes.txt": "mine", "src/app.js": "1", "logs/app.log": "2", "bin/tool": "3", "snapshots/a/ui.png": "4" };

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-state-`);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const lenj = (state: string, ...args: string[]) => spawnSync(process.execPath, [main, "--state", state, ...args], { encoding: "utf8" });

function write(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${directory}/${path}`), { recursive: true });
    writeFileSync(`${directory}/${path}`, text);
  }
}

const read = () =>
  Object.fromEntries(
    readdirSync(directory, { recursive: true, encoding: "utf8" })
      .filter((path) => !statSync(`${directory}/${path}`).isDirectory())
      .map((path) => [path, readFileSync(`${directory}/${path}`, "utf8")]),
  );

it("purges nothing in a directory without a lab", () => {
  const files = { ...project, kubeconfig: "mine", "pki/ca.key": "mine" };
  write(files);
  expect(lenj(directory, "down", "--purge")).toMatchObject({ status: 0, stdout: expect.stringContaining("No lab here: nothing in") });
  expect(read()).toEqual(files);
});

it("names what is left of a deleted lab in a command that removes it", () => {
  write({ ...project, "logs/events.log": "", "hosts/volumes/pvc-1/data": "1", "snapshots/s/hosts/node-1/lib/data": "2" });
  const commandIn = (text: string) => /or with: (.*)/s.exec(text)?.[1] ?? "false";
  expect(commandIn(lenj(directory, "up").stderr)).toContain(
    `rm -rf ${directory}/logs/events.log ${directory}/hosts ${directory}/snapshots/s/hosts`,
  );
  expect(commandIn(lenj(directory, "down", "--purge").stdout)).toMatch(/rm -rf \S+ \S+\/hosts \S+\/s\/hosts\n$/);
});

it("does not take the user's lab.json for a lab", () => {
  const files = { "lab.json": '{"nodes": 2}', kubeconfig: "mine" };
  write(files);
  for (const command of [["down", "--purge"], ["up"]])
    expect(lenj(directory, ...command)).toMatchObject({ status: 1, stderr: expect.stringContaining("was not written by Lenj") });
  expect(read()).toEqual(files);
});

it("leaves a directory as it was when the first start fails", async () => {
  write(project);
  const server = await listenLocally(0);
  try {
    const port = String((server.address() as { port: number }).port);
    for (const state of [directory, `${directory}/new/lab`])
      expect(lenj(state, "up", "--port", port)).toMatchObject({ status: 1, stderr: expect.stringContaining("address already in use") });
  } finally {
    server.close();
  }
  expect(read()).toEqual(project);
  expect(existsSync(`${directory}/new`)).toBe(false);
});

it("refuses to start where it would overwrite files", () => {
  const files = { kubeconfig: "mine", hosts: "inventory", "bin/kubectl": "mine" };
  write(files);
  expect(lenj(directory, "up")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("would overwrite bin/kubectl, hosts, kubeconfig"),
  });
  expect(read()).toEqual(files);
});

it("refuses a directory that nodes cannot see", () => {
  expect(lenj("/run/lenj-test-lab", "up").stderr).toContain("nodes cannot see the host's /run");
  expect(existsSync("/run/lenj-test-lab")).toBe(false);
});

it("purges an earlier release's lab and keeps the files beside it", () => {
  execFileSync("tar", ["-xzf", earlierLab, "-C", directory]);
  const files = { ...project, "snapshots/plant.growing": "5", "snapshots/tree.growing/day-1.png": "6" };
  write({ ...files, "snapshots/interrupted.growing/store.db": "" });
  expect(lenj(directory, "down", "--purge").stdout).toContain("bin, logs, notes.txt, snapshots, src\n");
  expect(read()).toEqual(files);
});

it("removes no snapshot by a path", () => {
  execFileSync("tar", ["-xzf", earlierLab, "-C", directory]);
  write({ ...project, "snapshot.json": "{}", "store.db": "" });
  for (const name of ["..", "a"]) expect(lenj(directory, "snapshot", "remove", name).stderr).toContain("No snapshot");
  expect(read()).toMatchObject(project);
});

it("edits only a kubeconfig, and only its own entries", () => {
  execFileSync("tar", ["-xzf", earlierLab, "-C", directory]);
  const context = `lenj-${JSON.parse(readFileSync(`${directory}/lab.json`, "utf8")).id.slice(0, 6)}`;
  const files = { "pod.yaml": "apiVersion: v1\nkind: Pod\n", taken: `kind: Config\nusers: [{name: ${context}, user: {token: mine}}]\n` };
  write({ ...files, "config.lenj": "mine" });
  const merge = (file: string) => lenj(directory, "kubeconfig", "merge", "--file", `${directory}/${file}`);
  expect(merge("pod.yaml").stderr).toContain("it is not a kubeconfig");
  expect(merge("taken").stderr).toContain(`named ${context} that Lenj did not add`);
  expect(merge("config").status).toBe(0);
  write({ config: readFileSync(`${directory}/config`, "utf8").replace(`user: ${context}`, `user: ${context}\n      namespace: shop`) });
  expect(merge("config").status).toBe(0);
  expect(read()).toMatchObject({ ...files, "config.lenj": "mine", config: expect.stringContaining("namespace: shop") });
});

it("exports a deployment's credentials over its own files only", () => {
  write({ "user/config": "mine" });
  const deploy = (kubeconfig: string) =>
    spawnSync(
      process.execPath,
      [lenjPath("dist/programs/lab-deploy.js"), "credentials", "--state", `${directory}/state`, "--kubeconfig", kubeconfig],
      { encoding: "utf8" },
    );
  expect(deploy(`${directory}/user/config`).stderr).toContain("Lenj did not create it");
  expect(read()).toEqual({ "user/config": "mine" });
  expect([deploy(`${directory}/kubeconfig`).status, deploy(`${directory}/kubeconfig`).status]).toEqual([0, 0]);
});

it.each([
  ["off", { egress: "off" }],
  ["", { egress: "default", hasEgress: true }],
])("records the egress of a Compose lab that starts with LENJ_EGRESS=%s, which a rewind compares", (value, recorded) => {
  const args = ["credentials", `--state=${directory}/volume`, `--kubeconfig=${directory}/host/kubeconfig`, `--egress=${value}`];
  expect(spawnSync(process.execPath, [lenjPath("dist/programs/lab-deploy.js"), ...args]).status).toBe(0);
  const { egress, hasEgress } = JSON.parse(readFileSync(`${directory}/host/lab.json`, "utf8"));
  expect({ egress, hasEgress }).toEqual(recorded);
});

it("starts no empty Compose cluster beside the volumes of the project that release 0.2.0 used", () => {
  const ports = { apiserver: 6443, grpc: 6444, stores: [] };
  const released = { id: "deploy", nodes: 2, storeReplicas: 3, ports, containerRuntime: "embedded", containers: true, writtenBy: "3f2a" };
  write({ "host/lab.json": JSON.stringify(released) });
  const args = [
    lenjPath("dist/programs/lab-deploy.js"),
    "credentials",
    `--state=${directory}/volume`,
    `--kubeconfig=${directory}/host/kubeconfig`,
  ];
  const startAs = (name: string) => spawnSync(process.execPath, [...args, `--project=${name}`], { encoding: "utf8" });
  expect(startAs("lenj")).toMatchObject({ status: 1, stderr: expect.stringContaining("COMPOSE_PROJECT_NAME=deploy") });
  expect(read()).toEqual({ "host/lab.json": JSON.stringify(released) });
  expect(startAs("deploy")).toMatchObject({ status: 0, stderr: "" });
});

it.each([
  [["--config", "/dev/zero"], "larger than the limit of 64 KiB"],
  [["--nodes", "100000"], "Must be at most 250"],
  [["--node-memory", "2048"], "Give a unit"],
  [["--node-cpus", "many"], "such as 2, 0.5 or 500m"],
  [["--port", "70000"], "from 1 to 65535"],
])("refuses %j before it writes anything", (args, message) => {
  expect(lenj(directory, "up", ...args)).toMatchObject({ status: 1, stderr: expect.stringContaining(message) });
  expect(read()).toEqual({});
});
