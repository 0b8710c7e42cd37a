import { writeFileSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import { dockerHubMirrors } from "./docker-settings.js";

const directory = temporaryDirectory("docker-settings");
const read = (text: string): string[] => {
  writeFileSync(`${directory}/daemon.json`, text);
  return dockerHubMirrors({ HOME: directory, DOCKER_CONFIG: directory });
};
afterEach(() => jest.restoreAllMocks());

it("reads a daemon.json with a byte order mark and CRLF", () =>
  expect(read('\uFEFF{\r\n"registry-mirrors": ["https://mirror.example.test/"]\r\n}\r\n')).toContain("https://mirror.example.test"));

it("warns once about a daemon.json that is not JSON", () => {
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  for (const _ of [1, 2]) read('{ "registry-mirrors": ["https://mirror.example.test"], }');
  expect(write.mock.calls).toEqual([[expect.stringContaining(`Warning: ignoring ${directory}/daemon.json`)]]);
});
