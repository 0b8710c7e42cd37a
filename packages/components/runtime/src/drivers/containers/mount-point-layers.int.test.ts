import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { MountPointLayers } from "./mount-point-layers.js";

let directory = "";
const none = () => new Set<string>();
const at = (containerPath: string, isDirectory = true) => ({ containerPath, isDirectory });

beforeEach(() => void (directory = mkdtempSync(`${tmpdir()}/lenj-layers-`)));
afterEach(() => rmSync(directory, { recursive: true }));

it("makes one layer for equal mount points, also after a start that found half of one", () => {
  const points = [at("/etc/hosts", false), at("/var/data")];
  const name = new MountPointLayers(directory).provide(points, none) ?? "";
  mkdirSync(`${directory}/draft/half`, { recursive: true });
  const layers = new MountPointLayers(directory);
  expect(layers.provide(points, none)).toBe(name);
  expect(readdirSync(directory)).toEqual([name]);
  expect(statSync(`${layers.pathOf(name)}/etc/hosts`).isFile()).toBe(true);
  expect(statSync(`${layers.pathOf(name)}/var/data`).isDirectory()).toBe(true);
});

it("keeps those in use and a few of the latest", () => {
  mkdirSync(`${directory}/not-a-layer`);
  const layers = new MountPointLayers(directory);
  const used = layers.provide([at("/used")], none);
  const names = Array.from({ length: 50 }, (_, count) => layers.provide([at(`/${count}`)], () => new Set([used])));
  expect(new Set(readdirSync(directory))).toEqual(new Set(["not-a-layer", used, ...names.slice(-33)]));
});

it("has no layer for mount points that contradict each other", () => {
  expect(new MountPointLayers(directory).provide([at("/a", false), at("/a/b")], none)).toBeUndefined();
  expect(readdirSync(directory)).toEqual([]);
});
