import { mkdtempSync, writeFileSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import { dockerHubMirrors } from "./docker-settings.js";

const directory = temporaryDirectory("docker-settings");
const read = (text: string, home = directory): string[] => {
  writeFileSync(`${home}/daemon.json`, text);
  return dockerHubMirrors({ HOME: home, DOCKER_CONFIG: home });
};
afterEach(() => jest.restoreAllMocks());

it("reads a daemon.json with a byte order mark and CRLF", () =>
  expect(read('\uFEFF{\r\n"registry-mirrors": ["https://mirror.example.test/"]\r\n}\r\n')).toContain("https://mirror.example.test"));

it.each(['{ "registry-mirrors": [], }', '{ "registry-mirrors": "https://mirror.example.test" }'])("warns once about %s", (text) => {
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  const own = mkdtempSync(`${directory}/own-`);
  for (const _ of [1, 2]) read(text, own);
  expect(write.mock.calls).toEqual([[expect.stringContaining(`Warning: ignoring ${own}/daemon.json`)]]);
});
