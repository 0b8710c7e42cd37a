import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { silentLogger } from "@lenj/base";
import type { PodFiles } from "../pod-ports.js";
import { openPodFiles, removeDeadLogLinks } from "./pod-files.js";

const pod = { namespace: "default", name: "web", uid: "u" };
let root: string;
let files: PodFiles;

beforeEach(async () => {
  root = mkdtempSync(`${tmpdir()}/lenj-pod-files-`);
  mkdirSync(`${root}/links`);
  files = openPodFiles({ rootDirectory: root, podLogRoot: `${root}/logs`, containerLogRoot: `${root}/links`, logger: silentLogger });
  await files.prepare(pod);
  await files.prepareLog(pod, "c");
});
afterEach(() => rmSync(root, { recursive: true }));

it("writes the hosts file anew, however large a container has made it", async () => {
  const path = await files.writeHosts(pod.uid, "127.0.0.1 localhost\n");
  truncateSync(path, 2 ** 32);
  await files.writeHosts(pod.uid, "127.0.0.1 localhost\n");
  expect(readFileSync(path, "utf8")).toBe("127.0.0.1 localhost\n");
});

it("records the images of a container's volumes where a snapshot reads them", () => {
  files.recordImageVolumes?.(pod.uid, "c", new Map([["model", "sha256:2"]]));
  expect(readFileSync(`${root}/pods/u/image-volumes-c.json`, "utf8")).toBe('{"model":"sha256:2"}');
});

it("removes a container's log with its link and its rotated parts, and no other's", async () => {
  const directory = `${root}/logs/default_web_u/c`;
  for (const name of ["1.log", "1.log.20260101-000000", "1.log.20251231-000000.gz", "10.log"]) writeFileSync(`${directory}/${name}`, "");
  for (const attempt of [1, 10]) await files.linkLog(pod, { name: "c", id: `id${attempt}`, attempt });
  await files.removeLog(pod, { name: "c", id: "id1", logPath: `${directory}/1.log` });
  expect([readdirSync(directory), readdirSync(`${root}/links`)]).toEqual([["10.log"], ["web_default_c-id10.log"]]);
});

it("removes the log directories of orphans, and nothing that is no pod's", async () => {
  await files.prepare({ ...pod, uid: "gone" });
  mkdirSync(`${root}/logs/other`);
  files.removeOrphanedLogs?.((uid) => uid !== pod.uid);
  expect(readdirSync(`${root}/logs`)).toEqual(["default_web_u", "other"]);
});

it("removes links that pods have left, and keeps that of a container that has yet to start", async () => {
  await files.linkLog(pod, { name: "c", id: "new", attempt: 0 });
  await files.linkLog({ ...pod, name: "gone" }, { name: "c", id: "old", attempt: 0 });
  await removeDeadLogLinks(`${root}/links`);
  expect(readdirSync(`${root}/links`)).toEqual(["web_default_c-new.log"]);
});
