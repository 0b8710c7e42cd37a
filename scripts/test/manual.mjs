// Which commands of the manual the tests of a run have run. The evidence is what each test file that passed was seen to start
// (jest-native/commands.mjs). A test's source is never evidence: it only tells that a file which was left out may cover a command.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { root } from "../workspaces.mjs";

/** Commands that no test can type as they stand, and the command that a test must have run instead. */
const substitutes = {
  "docker compose logs -f apiserver": "docker compose logs apiserver",
  "docker compose up -d --scale node=3": "docker compose up -d --scale node=1",
  "docker save web:1 > web.tar": "docker save IMAGE > FILE",
  "docker save web:1 | gzip > web.tgz": "docker save IMAGE | gzip > FILE",
  "lenj experiment explore mine.yaml --budget 10m": "lenj experiment explore FILE --budget TIME",
  "npm install --save-dev ./lenj-cluster-*.tgz": "npm install DIRECTORY/lenj-cluster-VERSION.tgz",
  "npm install lenj-VERSION.tgz": "npm install DIRECTORY/lenj-VERSION.tgz",
  "npm run package examples/grpc @lenj/client": "npm run package DIRECTORY @lenj/client",
  "npm run package examples/grpc @lenj/sdk": "npm run package DIRECTORY @lenj/sdk",
  "npm run package examples/grpc go": "npm run package DIRECTORY go",
  "npm run package examples/grpc python": "npm run package DIRECTORY python",
};

/** The course is not among them, because its runner executes every lesson whole. */
const manualPages = () => [
  "README.md",
  "deploy/README.md",
  "docs/quick-start.md",
  ...["docs/how-to", "docs/concepts"].flatMap((directory) => readdirSync(`${root}${directory}`).map((name) => `${directory}/${name}`)),
];

/** The lines to type, and the commands within sentences. Two words of another program only refer to it. */
export function commandsOf(markdown) {
  const fence = /^```(\w*)[^\n]*\n(.*?)^```$/gms;
  const joined = markdown.replaceAll(/ *\\\n */g, " ");
  const prompts = [...joined.matchAll(fence)].flatMap(
    ([, language, block]) => block.match(language === "sh" ? /^[^#\s].*/gm : /(?<=^\$ ).*/gm) ?? [],
  );
  const text = joined.replaceAll(fence, "");
  const lines = text.match(/(?<=^ {4})\S.*/gm) ?? [];
  const spans = [...text.matchAll(/`([^`\n]+)`/g)].map(([, span]) => span.replaceAll("\\|", "|"));
  const isCommand = /^(?:(?:npx )?lenj [a-z-]|(?:kubectl|curl|docker|etcdctl) \S+ |eval |export )/;
  const found = [...prompts, ...lines, ...spans.filter((span) => isCommand.test(span))];
  return [...new Set(found.map((command) => command.replace(/ +#.*/, "").trim()))].filter((command) => !command.includes("..."));
}

const wordsOf = (line) =>
  (line.match(/[^\s"'`,()[\]]+/g) ?? [])
    .filter((word) => word !== "npx")
    .map((word) =>
      /\/(programs\/cli\.js|cli\/dist\/main\.js|lenj(\.mjs)?)$/.test(word) ? "lenj" : word.replace(/^\/.*\/(?=kubectl$|helm$|kind$)/, ""),
    );

/** Whether the command's words are among `words`, in order. NAME, FILE and the like stand for anything, and a port for any port. */
function matcherOf(command) {
  const patterns = wordsOf(substitutes[command] ?? command).map((word) => {
    const escaped = word.replace(/[^\w]/g, "\\$&");
    return new RegExp(`^${escaped.replaceAll(/\b[A-Z]{3,}\b/g, ".+").replaceAll(/\b\d{4,5}\b/g, "\\d+")}$`);
  });
  const matches = (words, from = 0) =>
    words.reduce((next, word) => next + Number(patterns[next]?.test(word) === true), from) === patterns.length;
  // A test's source may name the program in its own way.
  return { isRunBy: (words) => matches(words), isNamedIn: (words) => matches(words, 1) };
}

/**
 * Divides `commands`, a list of { page, command }, into `ran`, `leftOut` and `untested`. `observed` are the command lines that ran, and
 * `sourcesLeftOut` the texts of the test files that did not run.
 */
export function auditCommands(commands, observed, sourcesLeftOut) {
  const lines = [...new Set(observed.flatMap((text) => text.replaceAll("\\\n", " ").split("\n")))].map((line) =>
    wordsOf(line.replace(/(^| )#.*/, "")),
  );
  const sources = sourcesLeftOut.map((source) => ({ source, words: wordsOf(source) }));
  const audit = { ran: [], leftOut: [], untested: [] };
  for (const { page, command } of commands) {
    const { isRunBy, isNamedIn } = matcherOf(command);
    const mayCover = ({ source, words }) => source.includes(page) || isNamedIn(words);
    audit[lines.some(isRunBy) ? "ran" : sources.some(mayCover) ? "leftOut" : "untested"].push(`${page}: ${command}`);
  }
  return audit;
}

/** The modules beside a test that it imports, and the scripts in deploy/ that it names. */
const helpersOf = (path, source) =>
  [
    ...[...source.matchAll(/from "\.(\/[\w-]+)\.js"/g)].map(([, name]) => `${dirname(path)}${name}.ts`),
    ...(source.match(/deploy\/\S+\.sh/g) ?? []),
  ].filter((helper) => existsSync(`${root}${helper}`));

/** `results` are those of a run, and `pathsLeftOut` the files that it did not include. */
export function auditManual(results, pathsLeftOut) {
  const read = (path) => readFileSync(`${root}${path}`, "utf8");
  return auditCommands(
    manualPages().flatMap((page) => commandsOf(read(page)).map((command) => ({ page, command }))),
    results.flatMap(({ failed, commands = [] }) => (failed === 0 ? commands : [])),
    pathsLeftOut.map((path) => [path, ...helpersOf(path, read(path))].map(read).join("\n")),
  );
}
