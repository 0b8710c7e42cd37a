// Damaged files of a lab, a snapshot or a registry are named, repaired or refused. No lab is started here.

import { execFileSync, spawnSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { lenjPath } from "@lenj/base/installation";
import { copyImages } from "@lenj/images/copy";
import { PushedImages } from "@lenj/images/pushed";
import { findDamagedImageFile, mendImages, verifyImages } from "@lenj/images/repair";
import { ImageStore } from "@lenj/images/store";
import { writeInventory } from "../../snapshots/drivers/inventory.js";
import { hasLostLayers } from "../../snapshots/drivers/node-images.js";
import { readLab, writeLab } from "./lab-state.js";
import { ensureCredentials } from "./pki.js";
import { findRepairedLab } from "./repair-state.js";
import { recordStoreFiles } from "./store-files.js";

const main = lenjPath("dist/programs/cli.js");
const dataSet = fileURLToPath(new URL("../../../testdata/format-3.tgz", import.meta.url));

let directory: string;
let state: string;
beforeEach(() => {
  directory = realpathSync(mkdtempSync(`${tmpdir()}/lenj-damaged-`));
  state = `${directory}/lab`;
  mkdirSync(state);
  execFileSync("tar", ["-xzf", dataSet, "-C", state]);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const lenj = (...args: string[]) =>
  spawnSync(process.execPath, [main, "--state", state, ...args], { encoding: "utf8", env: { ...process.env, XDG_STATE_HOME: directory } });
const read = (file: string): string => readFileSync(`${state}/${file}`, "utf8");

const damages = {
  empty: (file: string) => truncateSync(file),
  truncated: (file: string) => truncateSync(file, Math.floor(statSync(file).size / 2)),
  missing: (file: string) => rmSync(file),
};
const kinds = Object.keys(damages) as (keyof typeof damages)[];

async function repair(): Promise<string> {
  const said: string[] = [];
  await findRepairedLab(state, (line) => said.push(line));
  return said.join("\n");
}

it.each(kinds)("a lab whose lab.json is %s is listed beside others, and can be purged", (kind) => {
  const other = { ...readLab(state).paths, state: `${directory}/other` };
  writeLab({ config: readLab(state).config, paths: other });
  mkdirSync(`${directory}/lenj/known`, { recursive: true });
  for (const name of ["lab", "other"]) symlinkSync(`${directory}/${name}`, `${directory}/lenj/known/${name}`);
  damages[kind](`${state}/lab.json`);
  const { stdout, stderr } = lenj("list");
  expect(stdout).toMatch(/damaged .*\/lab\n.* down .*\/other\n/);
  expect(stderr).toContain(`${state}/lab.json is `);
  expect(lenj("down", "--purge").status).toBe(0);
  expect(existsSync(state)).toBe(false);
});

it.each(kinds.flatMap((kind) => ["snapshot.json", "store.db"].map((file) => [file, kind] as const)))(
  "a snapshot whose %s is %s hides no other, is refused, and can be removed",
  (file, kind) => {
    cpSync(`${state}/snapshots/earlier`, `${state}/snapshots/bad`, { recursive: true, verbatimSymlinks: true });
    damages[kind](`${state}/snapshots/bad/${file}`);
    const before = [read("store-revision"), readdirSync(state)];
    expect(lenj("snapshot", "list")).toMatchObject({ status: 0, stdout: expect.stringMatching(/^earlier +2/m) });
    const refusal = lenj("rewind", "bad");
    expect(refusal).toMatchObject({ status: 1, stderr: expect.stringContaining(`${state}/snapshots/bad/${file} is `) });
    expect(refusal.stdout).not.toContain("down");
    expect([read("store-revision"), readdirSync(state)]).toEqual(before);
    expect(lenj("snapshot", "remove", "bad").status).toBe(0);
    expect(readdirSync(`${state}/snapshots`)).toEqual(["earlier"]);
  },
);

it.each(kinds)("a snapshot in which a volume's file is %s is listed as damaged, and refused", async (kind) => {
  const snapshot = `${state}/snapshots/earlier`;
  mkdirSync(`${snapshot}/hosts/volumes/pvc-1`);
  writeFileSync(`${snapshot}/hosts/volumes/pvc-1/däta`, "rows");
  writeFileSync(Buffer.concat([Buffer.from(`${snapshot}/hosts/volumes/pvc-1/`), Buffer.of(0xff)]), "not UTF-8");
  await writeInventory(snapshot);
  expect(lenj("snapshot", "list")).toMatchObject({ stdout: expect.stringMatching(/^earlier +2/m), stderr: "" });
  damages[kind](`${snapshot}/hosts/volumes/pvc-1/däta`);
  expect(lenj("snapshot", "list").stdout).toMatch(/^earlier +damaged/m);
  for (const command of [["rewind"], ["fork", "--state", `${directory}/fork`]])
    expect(lenj(...command, "earlier")).toMatchObject({ status: 1, stderr: expect.stringContaining("/volumes/pvc-1/däta is ") });
});

it.each([1, 2 ** 24])("a snapshot with a file of %d words that has changed, but not in size, is refused", async (words) => {
  const file = `${state}/snapshots/earlier/hosts/volumes/note`;
  writeFileSync(file, "saved".repeat(words));
  await writeInventory(`${state}/snapshots/earlier`);
  writeFileSync(file, "sav3d", { flag: "r+" });
  expect(lenj("rewind", "earlier")).toMatchObject({ status: 1, stderr: expect.stringContaining(`${file} is damaged: its checksum`) });
});

it("a snapshot that lost its list of files does not pass as one of an earlier release", () => {
  const snapshot = `${state}/snapshots/earlier`;
  writeFileSync(
    `${snapshot}/snapshot.json`,
    JSON.stringify({ ...JSON.parse(read("snapshots/earlier/snapshot.json")), hasInventory: true }),
  );
  expect(lenj("rewind", "earlier")).toMatchObject({ status: 1, stderr: expect.stringContaining("files.json is missing") });
  writeFileSync(`${snapshot}/files.json`, "[]\n");
  expect(lenj("snapshot", "list").stdout).toMatch(/^earlier +2/m);
});

it.each(kinds)("a snapshot's blob that is %s is replaced with the lab's", (kind) => {
  const [registry, copy] = [`${state}/registry`, `${directory}/copy`];
  cpSync(registry, copy, { recursive: true });
  const [store, pushed] = [new ImageStore(copy), new PushedImages(copy)];
  [store.blobPath([...store.usedDigests()].at(-1) ?? ""), pushed.blobPath([...pushed.usedDigests()].at(-1) ?? "")].forEach(damages[kind]);
  mendImages(copy, `${directory}/absent`);
  expect(findDamagedImageFile(copy)).toBeDefined();
  mendImages(copy, registry);
  expect(findDamagedImageFile(copy)).toBeUndefined();
});

it("a snapshot with a blob that has changed, but not in size, is refused until the lab has that blob intact", () => {
  const [registry, copy] = [`${state}/registry`, `${state}/snapshots/earlier/registry`];
  cpSync(registry, copy, { recursive: true });
  const digest = [...new ImageStore(copy).usedDigests()].at(-1) ?? "";
  const [blob, own] = [new ImageStore(copy).blobPath(digest), new ImageStore(registry).blobPath(digest)];
  const intact = readFileSync(own);
  for (const file of [blob, own]) writeFileSync(file, "XXXX", { flag: "r+" });
  expect(lenj("rewind", "earlier")).toMatchObject({ status: 1, stderr: expect.stringContaining(`${blob} is damaged`) });
  writeFileSync(own, intact);
  expect([verifyImages(copy, registry), readFileSync(blob).equals(intact)]).toEqual([undefined, true]);
});

it("a node's damaged index of images costs the layers that no snapshot holds", async () => {
  const [images, index] = [`${state}/hosts/images`, "hosts/node-1/runtime/images.json"];
  for (const path of ["rootfs/held", "rootfs/free", "users/held/snapshot-earlier"]) mkdirSync(`${images}/${path}`, { recursive: true });
  for (const root of [state, `${state}/snapshots/earlier`]) mkdirSync(`${root}/hosts/node-1/runtime`, { recursive: true });
  writeFileSync(`${state}/snapshots/earlier/${index}`, '[{ "id": "sha256:a", "trees": ["held"] }]');
  writeFileSync(`${state}/${index}`, "");
  expect(await repair()).toContain("images.json was damaged");
  expect(readdirSync(`${images}/rootfs`)).toEqual(["held"]);
  expect(hasLostLayers(`${state}/snapshots/earlier/hosts`, `${state}/hosts`)).toBe(false);
  rmSync(`${images}/rootfs/held`, { recursive: true });
  expect(hasLostLayers(`${state}/snapshots/earlier/hosts`, `${state}/hosts`)).toBe(true);
});

it("an interrupted fork does not become a new lab, and can be purged", () => {
  state = `${directory}/fork`;
  mkdirSync(`${state}/.lenj-unfinished-fork/pki`, { recursive: true });
  expect(lenj("up")).toMatchObject({ status: 1, stderr: expect.stringContaining("was interrupted. Repeat `lenj fork`") });
  expect([lenj("down", "--purge").status, readdirSync(state)]).toEqual([0, []]);
});

it.each(kinds)("a store whose log is %s after a stop is not started without the user's consent", async (kind) => {
  await recordStoreFiles(readLab(state));
  expect(await repair()).toBe("");
  const log = `${state}/hosts/store-1/member/log/000003.log`;
  damages[kind](log);
  await expect(repair()).rejects.toThrow(`The lab's store has lost data: ${log} is `);
  rmSync(`${state}/store-founded`);
  expect(await repair()).toBe("");
});

it("a store whose log has a changed byte after a stop is not started", async () => {
  await recordStoreFiles(readLab(state));
  const log = `${state}/hosts/store-1/member/log/000003.log`;
  writeFileSync(
    log,
    readFileSync(log).map((byte, at, all) => (at === all.length - 1 ? ~byte : byte)),
  );
  await expect(repair()).rejects.toThrow(`The lab's store has lost data: ${log} is not as it was`);
});

it.each(kinds)("the command in the message restores all settings of a lab.json that is %s", (kind) => {
  const { config, paths } = readLab(state);
  const settings = { ...config, hasIPv6: true as const, clock: { rate: 2, sinceMs: 1 } };
  writeLab({ config: settings, paths });
  damages[kind](`${state}/lab.json`);
  execFileSync("sh", ["-c", /^cp .*$/m.exec(lenj("up").stderr)?.[0] ?? "false"]);
  expect(readLab(state).config).toEqual(settings);
});

it.each([
  [{ nodes: 0 }, '"nodes" is 0, must be an integer from 1 to 250'],
  [{ nodes: "one" }, '"nodes" is "one", must be'],
  [{ storeReplicas: undefined }, '"storeReplicas" is missing'],
  [{ hasIPv6: false }, '"hasIPv6" is false, must be true or absent'],
  [{ workers: 3 }, '"workers" is not a known key'],
])("a lab.json that was edited to have %j is refused, and can be purged", (change, problem) => {
  writeFileSync(`${state}/lab.json`, JSON.stringify({ ...readLab(state).config, ...change }));
  expect(lenj("up")).toMatchObject({ status: 1, stderr: expect.stringContaining(`${state}/lab.json is invalid: ${problem}`) });
  expect([lenj("down", "--purge").status, existsSync(state)]).toEqual([0, false]);
});

it("a store whose directory is missing is not started empty", () => {
  rmSync(`${state}/hosts/store-1`, { recursive: true });
  expect(lenj("up")).toMatchObject({ status: 1, stderr: expect.stringContaining(`${state}/hosts/store-1/member is missing`) });
});

it.each(kinds)("a certificate or key that is %s is replaced, unless users depend on it", async (kind) => {
  const { config, paths } = readLab(state);
  const ensure = (): Promise<string[]> => ensureCredentials(config, paths, Date.now());
  // The data set's CA key is converted to PKCS#8.
  const caKey = createPrivateKey(read("pki/ca.key")).export({ type: "pkcs8", format: "pem" });
  const kept = [read("pki/ca.crt"), caKey, read("pki/sa.key"), read("pki/sa.pub")];
  const member = read("pki/etcd/store-1.crt");
  for (const file of ["admin.key", "apiserver.crt", "etcd/ca.key", "sa.pub"]) damages[kind](`${paths.pki}/${file}`);
  expect(await ensure()).toEqual([expect.stringMatching(/pki: admin.key, apiserver.crt, etcd\/ca.key, sa.pub$/)]);
  expect(["ca.crt", "ca.key", "sa.key", "sa.pub"].map((file) => read(`pki/${file}`))).toEqual(kept);
  expect(read("pki/etcd/store-1.crt")).not.toBe(member);
  expect(await ensure()).toEqual([]);
  damages[kind](`${paths.pki}/ca.key`);
  await expect(ensure()).rejects.toThrow(`${paths.pki}/ca.key is damaged or missing`);
  expect(read("pki/ca.crt")).toBe(kept[0]);
});

it.each(kinds)("an image with a layer that is %s is removed, so that it can be added again", async (kind) => {
  expect(await repair()).toBe("");
  const [store, pushed] = [new ImageStore(`${state}/registry`), new PushedImages(`${state}/registry`)];
  const layers = [store.blobPath([...store.usedDigests()].at(-1) ?? ""), pushed.blobPath([...pushed.usedDigests()].at(-1) ?? "")];
  layers.forEach(damages[kind]);
  const said = await repair();
  expect(said).toContain(`${layers[1]} was damaged: push pushed:1 again`);
  expect(said).toContain("load or pull example.com/loaded:1 again");
  expect([store.names(), pushed.tags("pushed"), layers.filter((file) => existsSync(file))]).toEqual([{}, [], []]);
  expect(await repair()).toBe("");
});

it("an empty tag is removed, and the other images stay", async () => {
  writeFileSync(`${state}/registry/pushed/repositories/pushed/tags/2`, "");
  expect(await repair()).toMatch(/tags\/2 was damaged: push pushed:2 again$/);
  expect(lenj("image", "list").stdout).toBe("example.com/loaded:1\nlocalhost:37492/pushed:1\n");
});

it("a rewind that was interrupted before its commit is discarded", async () => {
  mkdirSync(`${state}/hosts.rewound`);
  expect(await repair()).toMatch(/^discarded an interrupted rewind[^\n]*$/);
  expect(await repair()).toBe("");
});

it("a rewind that was interrupted after its commit is finished, with its settings and images", async () => {
  const { config, paths } = readLab(state);
  cpSync(`${state}/snapshots/earlier/hosts`, `${state}/hosts.rewound`, { recursive: true, verbatimSymlinks: true });
  cpSync(`${state}/hosts/store-1`, `${state}/hosts.rewound/store-1`, { recursive: true });
  writeLab({ config: { ...config, nodes: 2 }, paths: { ...paths, state: `${state}/hosts.rewound/.rewind` } });
  await copyImages(`${state}/registry`, `${state}/hosts.rewound/.rewind/registry`);
  for (const name of ["example.com/loaded:1", "localhost:37492/pushed:1"]) lenj("image", "remove", name);
  expect(lenj("image", "list").stdout).toBe("");
  mkdirSync(`${state}/hosts/images`);
  execFileSync("mv", [`${state}/hosts`, `${state}/hosts.before`]);
  expect(await repair()).toMatch(/^finished an interrupted rewind[^\n]*$/);
  expect([readLab(state).config.nodes, readdirSync(`${state}/hosts`)]).toEqual([2, ["images", "node-1", "store-1", "volumes"]]);
  expect(lenj("image", "list").stdout).toBe("example.com/loaded:1\nlocalhost:37492/pushed:1\n");
  expect(await repair()).toBe("");
});
