import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { container, pod } from "../../../testing/pod-fixtures.js";
import type { ContentSources } from "../../payload-sources.js";
import { contentPlugin } from "./content.js";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-volume-`);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

it("has a directory in the place of a key on which another volume is mounted", async () => {
  const objects = { getAll: async () => new Map([["app", { data: { key: "covered", other: "shown" } }]]) };
  const volumeMounts = [
    { name: "map", mountPath: "/etc/app" },
    { name: "secret", mountPath: "/etc/app/key", subPath: "key" },
  ];
  await contentPlugin({ objects } as unknown as ContentSources).setUp({
    volume: { name: "map", configMap: { name: "app" } },
    facts: { pod: pod({ containers: [container("app", { volumeMounts })] }), podIPs: [], hostIPs: [], allocatable: {} },
    directory,
    signal: new AbortController().signal,
  });
  expect(statSync(`${directory}/key`).isDirectory()).toBe(true);
  expect(readFileSync(`${directory}/other`, "utf8")).toBe("shown");
});
