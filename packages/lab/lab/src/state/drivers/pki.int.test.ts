import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { loadKubeconfig } from "@lenj/client";
import type { LabConfig } from "../../topology/config.js";
import { labPaths } from "./lab-state.js";
import { ensureCredentials } from "./pki.js";

const dayMs = 86_400_000;
const config: LabConfig = {
  id: "0",
  nodes: 1,
  storeReplicas: 1,
  ports: { apiserver: 1, grpc: 2, stores: [3] },
  containerRuntime: "embedded",
};

it("a lab's certificates are kept while they are good for long, and renewed by the same authority before they run out", async () => {
  const state = mkdtempSync(`${tmpdir()}/lenj-pki-`);
  try {
    const paths = labPaths(state);
    const read = (name: string): string => readFileSync(`${paths.pki}/${name}`, "utf8");
    const nowMs = Date.now();
    await ensureCredentials(config, paths, nowMs);
    const [authority, first] = [read("ca.crt"), read("admin.crt")];
    await ensureCredentials(config, paths, nowMs + 200 * dayMs);
    expect(read("admin.crt")).toBe(first);
    await ensureCredentials(config, paths, nowMs + 400 * dayMs);
    expect(read("ca.crt")).toBe(authority);
    const renewed = new X509Certificate(read("admin.crt"));
    expect(Date.parse(renewed.validTo)).toBeGreaterThan(nowMs + 700 * dayMs);
    expect(renewed.verify(new X509Certificate(authority).publicKey)).toBe(true);
    expect(readFileSync(`${state}/kubeconfig`, "utf8")).toContain(Buffer.from(read("admin.crt")).toString("base64"));
    const serving = read("apiserver.crt");
    await ensureCredentials({ ...config, apiservers: 2 }, paths, nowMs + 400 * dayMs);
    const [before, after] = [serving, read("apiserver.crt")].map((cert) => new X509Certificate(cert));
    expect(["10.200.0.20", "10.200.0.22"].map((address) => [before?.checkIP(address), after?.checkIP(address)])).toEqual([
      [undefined, "10.200.0.20"],
      [undefined, "10.200.0.22"],
    ]);
    expect(readFileSync(`${paths.kubeconfigs}/scheduler`, "utf8")).toContain("https://10.200.0.20:6443");
  } finally {
    rmSync(state, { recursive: true, force: true });
  }
}, 60_000);

it("key files are PKCS#8, also those of an older lab, and the kubeconfig has the same key in the form that fabric8 reads", async () => {
  const state = mkdtempSync(`${tmpdir()}/lenj-pki-`);
  try {
    const paths = labPaths(state);
    const read = (name: string): string => readFileSync(`${paths.pki}/${name}`, "utf8");
    const sec1Of = (name: string): string | Buffer => createPrivateKey(read(name)).export({ type: "sec1", format: "pem" });
    await ensureCredentials(config, paths, Date.now());
    const files = readdirSync(paths.pki, { recursive: true, encoding: "utf8" }).filter((name) => /\.(key|crt)$/.test(name));
    const keys = files.filter((name) => name.endsWith(".key") && name !== "sa.key");
    expect(keys).toEqual(expect.arrayContaining(["admin.key", "etcd/client.key"]));
    for (const name of keys) expect(read(name)).toMatch(/^-----BEGIN PRIVATE KEY-----\n/);

    const created = files.map(read);
    for (const name of keys) writeFileSync(`${paths.pki}/${name}`, sec1Of(name));
    expect(await ensureCredentials(config, paths, Date.now())).toEqual([]);
    expect(files.map(read)).toEqual(created);
    expect((await loadKubeconfig(`${state}/kubeconfig`)).clientKeyData).toBe(sec1Of("admin.key"));
  } finally {
    rmSync(state, { recursive: true, force: true });
  }
}, 60_000);
