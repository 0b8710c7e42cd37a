// No command stands in the manual that no test types. (docs/how-to/testing.md, docs/how-to/grpc.md, examples/README.md and the course are run whole by
// tests of their own.)
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { repository } from "./lab.js";

const pages = [
  "README.md",
  "deploy/README.md",
  "docs/quick-start.md",
  "docs/how-to/consistency.md",
  "docs/how-to/chaos-mesh.md",
  "docs/how-to/api-faults.md",
  "docs/concepts/differences.md",
  "docs/concepts/labs.md",
  "docs/how-to/check-operator.md",
  ...["install", "labs", "configure", "nodes", "faults", "dashboard", "experiments", "images", "snapshots", "troubleshooting", "why"].map(
    (name) => `docs/how-to/${name}.md`,
  ),
];

/** What a test cannot type as it stands there, and the test that does the same. */
const elsewhere: Readonly<Record<string, string>> = {
  "lenj token create": "packages/test/e2e/src/two-machines.e2e.test.ts",
  "lenj join": "packages/test/e2e/src/two-machines.e2e.test.ts",
  "lenj examples": "packages/test/e2e/src/install.e2e.test.ts",
  "lenj up --egress": "packages/test/e2e/src/egress.e2e.test.ts",
  "lenj up --no-egress": "packages/test/e2e/src/egress.e2e.test.ts",
  "lenj up --allow-host-port 5432": "packages/test/e2e/src/egress.e2e.test.ts",
  "lenj up --dns-replicas 2": "packages/test/e2e/src/lab.e2e.test.ts",
  "lenj up --node-disk 1Gi": "packages/test/e2e/src/hardships.e2e.test.ts",
  "lenj stress node-1 --storage 950Mi": "packages/test/e2e/src/hardships.e2e.test.ts",
  "lenj up --ip-families ipv4,ipv6": "packages/test/e2e/src/two-machines.e2e.test.ts",
  "lenj power-off node-2 --graceful": "packages/components/kubelet/src/pods/termination.int.test.ts",
  "npm test": ".ci/run",
  "npm run playground": "packages/test/e2e/src/playground.int.test.ts",
  "npm install FILE": "packages/test/e2e/src/install.e2e.test.ts",
  "npm install URL": "packages/test/e2e/src/install.e2e.test.ts",
  "npm install --allow-git=root URL": "packages/test/e2e/src/install.e2e.test.ts",
  "npm run package": "packages/test/e2e/src/install.e2e.test.ts",
  "npm install lenj-0.1.0.tgz": "packages/test/e2e/src/install.e2e.test.ts",
  "export KUBECONFIG=$PWD/state/kubeconfig": "deploy/test.sh",
  "export LENJ_STATE=$PWD/state": "deploy/test.sh",
  "kubectl get nodes": "deploy/test.sh",
  "docker compose build": "deploy/test.sh",
  "docker compose up -d --wait": "deploy/test.sh",
  "docker compose logs -f apiserver": "deploy/test.sh",
  "docker compose up -d --scale node=3": "deploy/test.sh",
  "docker save web:1 | gzip > web.tgz": "packages/test/e2e/src/images.e2e.test.ts",
  "docker save web:1 > web.tar": "packages/test/e2e/src/images.e2e.test.ts",
};

/** Lines to type, and commands in the text; two words of another program only speak of it. */
function commandsOf(page: string): string[] {
  const text = readFileSync(`${repository}${page}`, "utf8").replaceAll(/^```.*?^```$/gms, "");
  const lines = [...text.matchAll(/^ {4}(\S.*)$/gm)].map(([, line = ""]) => line.replace(/ +#.*/, ""));
  const spans = [...text.matchAll(/`([^`\n]+)`/g)].map(([, span = ""]) => span.replaceAll("\\|", "|"));
  const isCommand = /^(?:lenj [a-z-]|npm run|(?:kubectl|curl|npm|docker|etcdctl) \S+ |eval |export )/;
  const found = [...lines, ...spans.filter((span) => isCommand.test(span.replace("npx ", "")))];
  return [...new Set(found.map((command) => command.replace("npx ", "").trim()))].filter((command) => !command.includes("..."));
}

/** What tests let a reader type; in a lab of containers a script does it. */
function typedCommands(): string[] {
  const inContainers = readFileSync(`${repository}deploy/test.sh`, "utf8")
    .split("\n")
    .map((line) => line.replace(/^ *(?:expect|eventually) "[^"]*" /, ""));
  return [...inContainers, ...typedInTests()];
}

function typedInTests(): string[] {
  return ["packages/test/e2e/src", "packages/apps/cli/src/actions"].flatMap((folder) =>
    readdirSync(`${repository}${folder}`)
      .filter((name) => name.endsWith(".test.ts"))
      .flatMap((name) => {
        const source = readFileSync(`${repository}${folder}/${name}`, "utf8");
        const calls = [...source.matchAll(/\.(?:type|watch|bringUp)\(\s*\[?((?:\s*(?:"(?:[^"\\]|\\.)*"|'[^'\n]*')\s*,?)+)/g)];
        return calls.flatMap(([, list = ""]) =>
          [...list.matchAll(/"([^"]*)"|'([^']*)'/g)].map(([, double, single]) => double ?? single ?? ""),
        );
      }),
  );
}

/** NAME, FILE and the like stand for anything. */
const isTyped = (command: string, typed: readonly string[]): boolean => {
  const pattern = command.replace(/[^\w\s]/g, "\\$&").replaceAll(/\b[A-Z]{4,}\b/g, "\\S+");
  return typed.some((one) => new RegExp(`^${pattern}( |$)`).test(one));
};

it.each(pages)("%s has no command that no test types", (page) => {
  const commands = commandsOf(page);
  expect(commands).not.toEqual([]);
  const typed = typedCommands();
  expect(commands.filter((command) => !(command in elsewhere) && !isTyped(command, typed))).toEqual([]);
});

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
