import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { MountPointLayers } from "./mount-point-layers.js";

let folder = "";
const none = () => new Set<string>();
const at = (containerPath: string, isDirectory = true) => ({ containerPath, isDirectory });

beforeEach(() => void (folder = mkdtempSync(`${tmpdir()}/lenj-layers-`)));
afterEach(() => rmSync(folder, { recursive: true }));

it("makes one layer for equal mount points, also after a start that found half of one", () => {
  const points = [at("/etc/hosts", false), at("/var/data")];
  const name = new MountPointLayers(folder).provide(points, none) ?? "";
  mkdirSync(`${folder}/draft/half`, { recursive: true });
  const layers = new MountPointLayers(folder);
  expect(layers.provide(points, none)).toBe(name);
  expect(readdirSync(folder)).toEqual([name]);
  expect(statSync(`${layers.pathOf(name)}/etc/hosts`).isFile()).toBe(true);
  expect(statSync(`${layers.pathOf(name)}/var/data`).isDirectory()).toBe(true);
});

it("keeps those in use and a few of the latest", () => {
  mkdirSync(`${folder}/not-a-layer`);
  const layers = new MountPointLayers(folder);
  const used = layers.provide([at("/used")], none);
  const names = Array.from({ length: 50 }, (_, count) => layers.provide([at(`/${count}`)], () => new Set([used])));
  expect(new Set(readdirSync(folder))).toEqual(new Set(["not-a-layer", used, ...names.slice(-33)]));
});

it("has no layer for mount points that contradict each other", () => {
  expect(new MountPointLayers(folder).provide([at("/a", false), at("/a/b")], none)).toBeUndefined();
  expect(readdirSync(folder)).toEqual([]);
});
