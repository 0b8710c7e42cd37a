// The licence notices that scripts/src/package/notices.ts makes of a bundle. install.e2e.test.ts reads those of the real packages.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { temporaryDirectory } from "@lenj/base/testing";
import { type Outcome, repository, run } from "./lab.js";

/** Bundles the package "@scope/a", made of `files`, and prints the notices. */
function printNotices(files: Readonly<Record<string, string>>): Promise<Outcome> {
  const directory = `${temporaryDirectory("notices")}/node_modules/@scope/a`;
  const manifest = JSON.stringify({ name: "@scope/a", version: "1.2.3", license: "MIT" });
  for (const [name, text] of Object.entries({ "package.json": manifest, "index.js": "console.log(1);", ...files })) {
    mkdirSync(dirname(`${directory}/${name}`), { recursive: true });
    writeFileSync(`${directory}/${name}`, text);
  }
  const script = `import { build } from "esbuild";
    import { noticesOf } from "./scripts/dist/package/notices.js";
    const { metafile } = await build({ entryPoints: [process.argv[1]], bundle: true, metafile: true, write: false });
    process.stdout.write(noticesOf(metafile));`;
  return run(process.execPath, ["--input-type=module", "-e", script, `${directory}/index.js`], { cwd: repository });
}

it("has the licence and notice files of each bundled package, also of a nested one", async () => {
  const { stdout } = await printNotices({
    "index.js": 'import "b";',
    "LICENSE.md": "The terms of a.",
    NOTICE: "A notice.",
    "node_modules/b/package.json": '{ "name": "b", "version": "2.0.0" }',
    "node_modules/b/index.js": "console.log(2);",
    "node_modules/b/COPYING": "The terms of b.",
  });
  expect(stdout).toContain("@scope/a 1.2.3 - MIT\n\nThe terms of a.\n\nA notice.\n");
  expect(stdout).toContain("b 2.0.0\n\nThe terms of b.\n");
});

it("takes the licence from the top of a file where the package has no licence file", async () => {
  const { stdout } = await printNotices({ "index.js": "// Copyright a\n// Licensed under these terms.\nconsole.log(1);" });
  expect(stdout).toContain("Copyright a\nLicensed under these terms.\n");
});

it("takes it from the README's section on the licence", async () => {
  const { stdout } = await printNotices({ "README.md": "# a\n\nUsage.\n\n## License\n\nCopyright a\nPermission is hereby granted.\n" });
  expect(stdout).toContain("MIT\n\nCopyright a\nPermission is hereby granted.\n");
});

it("fails for a package without a licence text", async () => {
  const outcome = await printNotices({ LICENSE: "\n" });
  expect(outcome).toMatchObject({ code: 1, stderr: expect.stringMatching(/@scope\/a 1\.2\.3 is bundled, but .* has no licence text/) });
});
