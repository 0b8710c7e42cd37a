// Which slow files a change selects (scripts/test/changes.mjs), and which commands of the manual a run covers (scripts/test/manual.mjs).
import { existsSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { repository } from "./lab.js";

const { selectByChange, subjects } = await import(`${repository}scripts/test/changes.mjs`);
const { auditCommands, commandsOf } = await import(`${repository}scripts/test/manual.mjs`);

describe("the selection of slow files", () => {
  const slow = readFileSync(`${repository}scripts/test/times.tsv`, "utf8").match(/^packages\S+/gm) ?? [];
  const select = (changed: string, count: number) => selectByChange(slow, [changed], () => 1, count);
  const e2e = (name: string): string => `packages/test/e2e/src/${name}.test.ts`;
  const membership = "packages/store/store/src/membership.int.test.ts";

  it("knows only files that exist, and the subject of each end-to-end file", () => {
    const packages = Object.keys(subjects).map((name) => `packages/${name}`);
    expect([...slow, ...packages].filter((path) => !existsSync(`${repository}${path}`))).toEqual([]);
    const hasSubject = (path: string): boolean => Object.values<RegExp>(subjects).some((pattern) => pattern.test(basename(path)));
    expect(slow.filter((path) => path.startsWith("packages/test/e2e/") && !hasSubject(path))).toEqual([]);
  });

  it("begins with the changed package's own files and those about it", () => {
    const { selected, unaffected } = select("packages/tools/operator-check/src/index.ts", 4);
    expect(selected).toEqual(
      expect.arrayContaining([e2e("check-operator.int"), "packages/tools/operator-check/src/drivers/campaign.int.test.ts"]),
    );
    expect(unaffected).toContain(membership);
  });

  it("takes the dependents of a library before files that only run a lab, and names each file once", () => {
    const { selected, overBudget, unaffected } = select("packages/store/raft/src/index.ts", 50);
    expect([selected.length, selected.includes(membership), overBudget.includes(e2e("helm.e2e"))]).toEqual([50, true, true]);
    expect([...selected, ...overBudget, ...unaffected].sort()).toEqual(slow.toSorted());
  });

  it("runs only a changed test, or the tests that name a changed page", () => {
    expect(select(membership, 100).selected).toEqual([membership]);
    expect(select("docs/how-to/versions.md", 100).selected).toEqual([e2e("versions.e2e")]);
  });

  it.each([
    "deploy/node.sh",
    "examples/experiments/node-power.yaml",
    "packages/lab/lab/src/topology/control-plane.ts",
    "packages/components/kubelet/src/options.ts",
    "packages/lib/grpc/src/index.ts",
    "packages/apps/cli/src/launchers/compose.ts",
  ])("begins with the contract of the backends after a change to %s", (changed) => {
    expect(selectByChange(slow, [membership, changed], () => 1, 1).selected).toEqual([e2e("same-lab.e2e")]);
  });

  it("lets a change of the build affect every file", () => expect(select("package-lock.json", 0).overBudget).toHaveLength(slow.length));
});

describe("the commands of the manual", () => {
  it("are the indented lines, the prompts and the commands within sentences", () => {
    const page =
      "Use `lenj down`, `kubectl get` or `--purge`.\n\n    npx lenj up \\\n      --compact  # small\n\n```text\n$ lenj status\n    ready\n```\n";
    expect(commandsOf(page)).toEqual(["lenj status", "npx lenj up --compact", "lenj down"]);
  });

  it("count only if they ran, whatever the source of a test says", () => {
    const commands = ["lenj logs NAME", "lenj up --port 6443", "lenj up --egress", "lenj down"].map((command) => ({
      page: "a.md",
      command,
    }));
    const observed = ["node /x/dist/programs/cli.js --state s logs store-1", "sh -c true\nlenj up --compact --port 41234\n# lenj down"];
    expect(auditCommands(commands, observed, ['lab.lenj("up", "--egress")'])).toEqual({
      ran: ["a.md: lenj logs NAME", "a.md: lenj up --port 6443"],
      leftOut: ["a.md: lenj up --egress"],
      untested: ["a.md: lenj down"],
    });
    expect(auditCommands(commands, observed, []).untested).toEqual(["a.md: lenj up --egress", "a.md: lenj down"]);
  });
});
