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
  "docs/how-to/kind.md",
  "docs/how-to/power-loss.md",
  "docs/how-to/chart-durability.md",
  "docs/how-to/chaos-mesh.md",
  "docs/how-to/api-faults.md",
  "docs/how-to/versions.md",
  "docs/concepts/differences.md",
  "docs/concepts/labs.md",
  "docs/concepts/verdicts.md",
  "docs/how-to/check-operator.md",
  "docs/how-to/system-pods.md",
  ...["install", "labs", "configure", "nodes", "faults", "dashboard", "experiments", "images", "snapshots", "troubleshooting", "why"].map(
    (name) => `docs/how-to/${name}.md`,
  ),
];

const e2e = (name: string): string => `packages/test/e2e/src/${name}.test.ts`;
const compose = "deploy/test.sh";

/** What a test cannot type as it stands there, the file that does the same, and the code there that does it. */
const elsewhere: Readonly<Record<string, readonly [file: string, code: string]>> = {
  "kubectl rollout undo": ["packages/test/compat-tests/src/kubectl/testdata/operate.sh", "kubectl rollout undo deploy/web"],
  "lenj token create": [e2e("two-machines.e2e"), 'must("token", "create")'],
  "lenj join": [e2e("two-machines.e2e"), 'const [program, ...args] = (await home.must("token"'],
  "lenj experiment explore mine.yaml --budget 10m": [e2e("experiments-in-process.int"), '"experiment", "explore"'],
  "lenj examples": [e2e("install.e2e"), 'lenj("examples")'],
  "lenj up --egress": [e2e("egress.e2e"), '"up", "--egress"'],
  "lenj up --no-egress": [e2e("egress.e2e"), '"up", "--no-egress"'],
  "lenj up --allow-host-port 5432": [e2e("egress.e2e"), '"--allow-host-port", "8000"'],
  "lenj up --dns-replicas 2": [e2e("lab.e2e"), '"--dns-replicas", "2"'],
  "lenj up --node-disk 1Gi": [e2e("hardships.e2e"), '"--node-disk", "1Gi"'],
  "lenj stress node-1 --storage 950Mi": [e2e("hardships.e2e"), '"stress", "node-1", "--storage", "950Mi"'],
  "lenj up --ip-families ipv4,ipv6": [e2e("two-machines.e2e"), '"--ip-families", "ipv4,ipv6"'],
  "npm test": ["scripts/test/first-run.mjs", '0, "npm test")'],
  "npm run playground": [e2e("playground.int"), '"playground"'],
  "npm run site -- --serve": [e2e("site.int"), '"scripts/site/build.mjs", "--base", "/lenj/", "--serve"'],
  "npm install FILE": [e2e("install.e2e"), "...tarballs"],
  "npm install lenj-VERSION.tgz": [e2e("install.e2e"), "...tarballs"],
  "npm install URL": [e2e("install.e2e"), "`git+file://"],
  "npm install --allow-git=root URL": [e2e("install.e2e"), '"--allow-git=root"'],
  "npm run package": [e2e("install.e2e"), "scripts/dist/package.js"],
  "docker compose logs -f apiserver": [compose, "docker compose logs apiserver"],
  "docker compose build": [compose, "docker compose build"],
  "docker compose up -d --wait": [compose, "docker compose up -d $wait"],
  "docker compose up -d --scale node=3": [compose, "docker compose up -d --scale node=1"],
  "docker save web:1 | gzip > web.tgz": [compose, "docker save loaded:1 | gzip >"],
  "docker save web:1 > web.tar": [compose, "docker save loaded:1 >"],
  "kubectl get nodes": [compose, "kubectl get nodes --no-headers"],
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

it.each(Object.entries(elsewhere))("%s is run elsewhere", (_, [file, code]) => {
  const lines = readFileSync(`${repository}${file}`, "utf8").split("\n");
  expect(lines.filter((line) => !/^\s*(\/\/|#|\/?\*)/.test(line) && line.includes(code))).not.toEqual([]);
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
