import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { RecordStore } from "./record-store.js";

let directory: string;
const open = () =>
  new RecordStore<{ id: string; step: number }>(`${directory}/all`, "record", { encode: (one) => one, decode: (one) => one });
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-records-`);
});
afterEach(() => rmSync(directory, { recursive: true }));

it("gives back what was written last and whole, from a file that stays short", () => {
  const store = open();
  for (let step = 0; step < 100; step += 1) {
    store.write({ id: "a", step });
    appendFileSync(`${directory}/all/a/record`, '\n{"id":"a","st');
    expect(open().load(() => {})).toEqual([{ id: "a", step }]);
  }
  expect(readFileSync(`${directory}/all/a/record`).length).toBeLessThan(400);
});

it("reads the file of a runtime that wrote one record in it, and goes on from there", () => {
  mkdirSync(`${directory}/all/a`, { recursive: true });
  writeFileSync(`${directory}/all/a/record`, '{"id":"a","step":1}');
  const store = open();
  expect(store.load(() => {})).toEqual([{ id: "a", step: 1 }]);
  for (const step of [2, 3]) store.write({ id: "a", step });
  expect(open().load(() => {})).toEqual([{ id: "a", step: 3 }]);
});

it("removes all files of a record, whatever their names, and nothing that a link leads to", () => {
  const store = open();
  store.write({ id: "a", step: 0 });
  mkdirSync(`${directory}/other`);
  writeFileSync(`${directory}/other/kept`, "");
  symlinkSync(`${directory}/other`, `${directory}/all/a/link`);
  writeFileSync(Buffer.from(`${directory}/all/a/z\xff`, "latin1"), "");
  store.remove("a");
  expect([readdirSync(`${directory}/all`), existsSync(`${directory}/other/kept`)]).toEqual([[], true]);
});

it("removes what an interrupted write or removal left, and nothing that it did not create", () => {
  for (const name of ["interrupted", "other"]) mkdirSync(`${directory}/all/${name}/data`, { recursive: true });
  writeFileSync(`${directory}/all/interrupted/record.draft`, "");
  writeFileSync(`${directory}/all/notes.txt`, "");
  const swept: string[] = [];
  expect(open().load((id) => swept.push(id))).toEqual([]);
  expect([swept, readdirSync(`${directory}/all`).sort()]).toEqual([["interrupted"], ["notes.txt", "other"]]);
});
