// Which commands of the manual the tests of a run have run. The evidence is what each test file that passed was seen to start
// (jest-native/commands.mjs). A test's source is never evidence: it only tells that a file which was left out may cover a command.
import { readdirSync, readFileSync } from "node:fs";
import { root } from "../workspaces.mjs";

/** Commands that no test can type as they stand, and the command that a test must have run instead. */
const substitutes = {};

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
  const prompts = [...joined.matchAll(fence)].flatMap(([, language, block]) => block.match(language === "sh" ? /^[^#\s].*/gm : /(?<=^\$ ).*/gm) ?? []);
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
    .map((word) => (/\/(programs\/cli\.js|lenj(\.mjs)?)$/.test(word) ? "lenj" : word.replace(/^\/.*\/(?=kubectl$|helm$|kind$)/, "")));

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
    const mayCover = ({ source, words }) => source.includes(`"${page}"`) || source.includes(`}${page}\``) || isNamedIn(words);
    audit[lines.some(isRunBy) ? "ran" : sources.some(mayCover) ? "leftOut" : "untested"].push(`${page}: ${command}`);
  }
  return audit;
}

/** `results` are those of a run, and `pathsLeftOut` the files that it did not include. */
export function auditManual(results, pathsLeftOut) {
  const read = (path) => readFileSync(`${root}${path}`, "utf8");
  return auditCommands(
    manualPages().flatMap((page) => commandsOf(read(page)).map((command) => ({ page, command }))),
    results.flatMap(({ failed, commands = [] }) => (failed === 0 ? commands : [])),
    pathsLeftOut.map(read),
  );
}
