// No field of a pod, a Service or a volume is accepted and ignored: acting-fields.txt says of each what becomes of it.
import { existsSync, readFileSync } from "node:fs";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { inPackages, type Row, readRows } from "./field-table.js";

const roots = ["core.v1.PodSpec", "core.v1.ServiceSpec", "core.v1.PersistentVolumeSpec", "core.v1.PersistentVolumeClaimSpec"];
const storageRoots = ["storage.v1.StorageClass", "storage.v1.CSIDriver"];

/** Fields by type, of all types that the roots lead to by fields that act. */
function readSchema(rows: ReadonlyMap<string, readonly Row[]>): Map<string, string[]> {
  const { types } = loadSchemaTable();
  const found = new Map<string, string[]>();
  const visit = (fullName: string): void => {
    const type = types[fullName];
    const name = fullName.replace(/^io\.k8s\.(api|apimachinery\.pkg\.apis)\./, "");
    if (type === undefined || type.form !== undefined || name.endsWith("ObjectMeta") || found.has(name)) return;
    const fields = type.fields.filter((field) => field.inline !== true && field.name !== "metadata");
    if (fields.length > 0) found.set(name, fields.map((field) => field.name).sort());
    const isActing = (field: string): boolean => rows.get(name)?.some((row) => row.field === field && row.kind !== "acts") !== true;
    for (const field of type.fields) if (isActing(field.name)) visit(field.type);
  };
  for (const root of [...roots, ...storageRoots]) visit(`io.k8s.api.${root}`);
  return found;
}

/** Text without comments: what is only talked about is said to nobody. */
function readCode(path: string): string {
  const file = inPackages(path);
  return existsSync(file) ? readFileSync(file, "utf8").replace(/\/\*[\s\S]*?\*\/|(^|\s)\/\/ .*$/gm, "") : "";
}

const rows = readRows();

it("says of every field what becomes of it, and of no other", () => {
  const listed = new Map([...rows].map(([type, of]) => [type, of.map(({ field }) => field).sort()]));
  expect(Object.fromEntries(listed)).toEqual(Object.fromEntries(readSchema(rows)));
});

it("names the words in which a field is refused or warned about, and a test that expects them", () => {
  const told = [...rows.values()].flat().filter(({ kind }) => kind === "told");
  expect(told.filter(({ place, test, words }) => words === "" || ![place, test].every((path) => readCode(path).includes(words)))).toEqual(
    [],
  );
});
