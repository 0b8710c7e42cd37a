// `npm run verify` refuses what would break clients that were built with the released proto/lenj, and nothing else.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { repository, run } from "./lab.js";

const file = "proto/lenj/api/v1/api.proto";
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(`${tmpdir()}/lenj-proto-`);
  for (const part of ["buf.yaml", "proto"]) cpSync(`${repository}${part}`, `${folder}/${part}`, { recursive: true });
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it.each([
  { change: "nothing", from: "", to: "", refusal: "" },
  { change: "a new field", from: "string name = 5;", to: "string name = 5; string more = 70;", refusal: "" },
  { change: "another number", from: "string name = 5;", to: "string name = 70;", refusal: 'field "5"' },
  { change: "another type", from: "bool allow_bookmarks = 5;", to: "string allow_bookmarks = 5;", refusal: 'type from "bool" to "string"' },
  { change: "a field less", from: "string continue = 7;", to: "", refusal: 'field "7"' },
  { change: "a call less", from: "rpc Get(GetRequest) returns (Object);", to: "", refusal: 'RPC "Get"' },
])("$change", async ({ from, to, refusal }) => {
  const text = readFileSync(`${repository}${file}`, "utf8");
  expect(text).toContain(from);
  writeFileSync(`${folder}/${file}`, text.replace(from, to));
  const { code, stdout, stderr } = await run(`${repository}node_modules/.bin/buf`, [
    ...["breaking", folder, "--against", `${folder}/proto/lenj/released.binpb`],
  ]);
  expect({ isRefused: code !== 0, stderr }).toEqual({ isRefused: refusal !== "", stderr: "" });
  expect(stdout).toContain(refusal);
});
