import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { RecordStore } from "./record-store.js";

let folder: string;
const open = () => new RecordStore<{ id: string; step: number }>(`${folder}/all`, "record", { encode: (one) => one, decode: (one) => one });
beforeEach(() => {
  folder = mkdtempSync(`${tmpdir()}/lenj-records-`);
});
afterEach(() => rmSync(folder, { recursive: true }));

it("gives back what was written last and whole, from a file that stays short", () => {
  const store = open();
  for (let step = 0; step < 100; step += 1) {
    store.write({ id: "a", step });
    appendFileSync(`${folder}/all/a/record`, '\n{"id":"a","st');
    expect(open().load(() => {})).toEqual([{ id: "a", step }]);
  }
  expect(readFileSync(`${folder}/all/a/record`).length).toBeLessThan(400);
});

it("reads the file of a runtime that wrote one record in it, and goes on from there", () => {
  mkdirSync(`${folder}/all/a`, { recursive: true });
  writeFileSync(`${folder}/all/a/record`, '{"id":"a","step":1}');
  const store = open();
  expect(store.load(() => {})).toEqual([{ id: "a", step: 1 }]);
  for (const step of [2, 3]) store.write({ id: "a", step });
  expect(open().load(() => {})).toEqual([{ id: "a", step: 3 }]);
});

it("removes all files of a record, whatever their names, and nothing that a link leads to", () => {
  const store = open();
  store.write({ id: "a", step: 0 });
  mkdirSync(`${folder}/other`);
  writeFileSync(`${folder}/other/kept`, "");
  symlinkSync(`${folder}/other`, `${folder}/all/a/link`);
  writeFileSync(Buffer.from(`${folder}/all/a/z\xff`, "latin1"), "");
  store.remove("a");
  expect([readdirSync(`${folder}/all`), existsSync(`${folder}/other/kept`)]).toEqual([[], true]);
});

it("removes what an interrupted write or removal left, and nothing that it did not create", () => {
  for (const name of ["interrupted", "other"]) mkdirSync(`${folder}/all/${name}/data`, { recursive: true });
  writeFileSync(`${folder}/all/interrupted/record.draft`, "");
  writeFileSync(`${folder}/all/notes.txt`, "");
  const swept: string[] = [];
  expect(open().load((id) => swept.push(id))).toEqual([]);
  expect([swept, readdirSync(`${folder}/all`).sort()]).toEqual([["interrupted"], ["notes.txt", "other"]]);
});
