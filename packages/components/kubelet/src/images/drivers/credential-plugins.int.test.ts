// Real programs, as clouds bring them: asked by standard input, and no more often than they say.
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { openCredentialPrograms } from "./credential-plugins.js";

describe("credential programs", () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-credentials-`);
  const clock = new ManualClock();
  const apiVersion = "credentialprovider.kubelet.k8s.io/v1";
  const auth = { "registry.test": { username: "u", password: "p" } };
  const program = (name: string, script: string): void => {
    writeFileSync(`${directory}/${name}`, `#!/bin/sh\n${script}\n`);
    chmodSync(`${directory}/${name}`, 0o755);
  };
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  it("are asked once for all that an answer is good for, and passed over when they fail", async () => {
    writeFileSync(
      `${directory}/answer`,
      JSON.stringify({ kind: "CredentialProviderResponse", apiVersion, cacheKeyType: "Registry", auth }),
    );
    program("giver", `{ cat; echo; } >> ${directory}/questions; cat ${directory}/answer`);
    program("broken", "echo no luck >&2; exit 1");
    const providers = ["giver", "broken"].map((name) => ({ name, matchImages: ["registry.test"], defaultCacheDuration: "1m", apiVersion }));
    writeFileSync(`${directory}/config`, JSON.stringify({ kind: "CredentialProviderConfig", providers }));
    const { configsFor } = openCredentialPrograms({ file: `${directory}/config`, directory }, { clock, logger: silentLogger });
    const config = [JSON.stringify({ auths: auth })];
    for (const image of ["registry.test/a:1", "registry.test/b:1"]) expect(await configsFor(image)).toEqual(config);
    expect(await configsFor("elsewhere.test/a:1")).toEqual([]);
    clock.advance(60_000);
    expect(await configsFor("registry.test/b:1")).toEqual(config);
    const questions = readFileSync(`${directory}/questions`, "utf8").trim().split("\n");
    expect(questions.map((line) => JSON.parse(line) as unknown)).toEqual(
      ["registry.test/a:1", "registry.test/b:1"].map((image) => ({ apiVersion, kind: "CredentialProviderRequest", image })),
    );
  });
});
