import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { pathToFileURL } from "node:url";
import { readManifests } from "./manifest-files.js";

const map = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\n`;

describe("readManifests()", () => {
  let folder: string;

  beforeAll(() => {
    folder = mkdtempSync(`${tmpdir()}/lenj-manifests-`);
    writeFileSync(`${folder}/b.yaml`, `${map("b1")}---\n${map("b2")}`);
    writeFileSync(`${folder}/a.json`, JSON.stringify({ kind: "List", items: [{ kind: "Pod", metadata: { name: "a" } }] }));
    writeFileSync(`${folder}/notes.txt`, "nothing");
  });

  afterAll(() => rmSync(folder, { recursive: true }));

  const names = (...given: Parameters<typeof readManifests>): unknown[] => readManifests(...given).map(({ metadata }) => metadata?.name);

  it("takes text, files, folders, URLs and objects, also mixed", () => {
    expect(names(`${map("one")}---\n---\n${map("two")}`)).toEqual(["one", "two"]);
    expect(names(`${folder}/b.yaml`)).toEqual(["b1", "b2"]);
    expect(names(folder)).toEqual(["a", "b1", "b2"]);
    expect(names([pathToFileURL(`${folder}/a.json`), { metadata: { name: "z" } }])).toEqual(["a", "z"]);
  });

  it("says which file is missing, empty of manifests, or wrong, and where", () => {
    expect(() => readManifests("web.yaml")).toThrow('No manifest to apply: there is no file or directory "web.yaml"');
    expect(() => readManifests("apiVersion: v1\nkind: [")).toThrow(/^manifest: /);
    writeFileSync(`${folder}/notes.txt`, "- 1\n");
    expect(() => readManifests(`${folder}/notes.txt`)).toThrow(`${folder}/notes.txt: document 1 is [1], which is not an object`);
  });
});
