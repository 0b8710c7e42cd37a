import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { repository } from "./lab.js";

it("has no broken link between pages", () => {
  const listed = execFileSync("git", ["ls-files", "*.md"], { cwd: repository, encoding: "utf8" });
  const all = listed
    .trim()
    .split("\n")
    .filter((file) => !file.includes("/testdata/"))
    .map((file) => `${repository}${file}`);
  const anchorsOf = (file: string): string[] =>
    [...readFileSync(file, "utf8").matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) =>
      title
        .toLowerCase()
        .replace(/[^\w -]/g, "")
        .replaceAll(" ", "-"),
    );
  // A call of a generic Go function looks like a link.
  const proseOf = (file: string): string => readFileSync(file, "utf8").replaceAll(/^```go$.*?^```$/gms, "");
  const links = all.flatMap((file) =>
    [...proseOf(file).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)]+))?\)/g)].map(([link, path = "", anchor]) => {
      const target = path === "" ? file : resolve(dirname(file), path);
      return { at: `${file}: ${link}`, isValid: existsSync(target) && (anchor === undefined || anchorsOf(target).includes(anchor)) };
    }),
  );
  expect(links.length).toBeGreaterThan(100);
  expect(links.filter(({ isValid }) => !isValid).map(({ at }) => at)).toEqual([]);
});

it.each([
  ["the task and concept pages", 22_000, ["docs/quick-start.md", "docs/how-to", "docs/concepts", ":!docs/concepts/verdicts.md"]],
  ["the page on verdicts", 700, ["docs/concepts/verdicts.md"]],
])("keeps %s within %d words", (_, wordsMax, pages) => {
  const text = execFileSync("git", ["grep", "-h", "", "--", ...pages], { cwd: repository, encoding: "utf8" });
  expect(text.trim().split(/\s+/).length).toBeLessThanOrEqual(wordsMax);
});
