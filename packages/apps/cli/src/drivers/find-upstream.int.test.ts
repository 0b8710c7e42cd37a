import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { findUpstream } from "./find-upstream.js";

let directory: string;
const write = (name: string, script: string, mode = 0o755): void => {
  rmSync(`${directory}/${name}`, { force: true });
  writeFileSync(`${directory}/${name}`, `#!/bin/sh\n${script}\n`, { mode });
};

beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-upstream-`);
  for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"])
    write(name, "echo Kubernetes v1.34.3");
  write("etcd", "echo etcd Version: 3.6.6");
});
afterEach(() => rmSync(directory, { recursive: true }));

it("reads the versions, and keeps the etcd of the last start if the directory has none", async () => {
  const found = await findUpstream(directory);
  expect(found).toMatchObject({ version: "1.34.3", etcdVersion: "3.6.6", binaries: { store: `${directory}/etcd` } });
  rmSync(`${directory}/etcd`);
  write("earlier", "echo etcd Version: 3.5.1");
  expect((await findUpstream(directory, { ...found, binaries: { store: `${directory}/earlier` } })).etcdVersion).toBe("3.5.1");
});

it.each([
  ["kubelet", "echo Kubernetes v1.33.4", 0o755, "kube-apiserver is 1.34.3, but kubelet is 1.33.4"],
  ["kubelet", "echo hello", 0o755, "kubelet --version prints no version"],
  ["kube-proxy", "", 0o644, "kube-proxy --version fails (EACCES)"],
  ["etcd", "echo etcd Version: 3.3.25", 0o755, "must be 3.4 or later"],
])("refuses a %s that runs %j with the mode %d", async (name, script, mode, message) => {
  write(name, script, mode);
  await expect(findUpstream(directory)).rejects.toThrow(message);
});

it("names the missing binaries", async () => {
  for (const name of ["kube-scheduler", "kubelet"]) rmSync(`${directory}/${name}`);
  await expect(findUpstream(directory)).rejects.toThrow("it has no kube-scheduler, kubelet.");
});
