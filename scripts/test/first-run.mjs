// Does what a new user does in a fresh clone: the commands of docs/quick-start.md as they are written, with the README's `npm test` before the
// lab is stopped. `.ci/run` runs it through clean-root.sh, where kubectl is not installed.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";

const commandsOf = (page) => [...readFileSync(page, "utf8").matchAll(/^ {4}(\S.*?)(?: +#.*)?$/gm)].map(([, command]) => command);
const commands = commandsOf("docs/quick-start.md");
assert.deepEqual(commandsOf("README.md"), [commands[0], "npm test"]);
commands.splice(commands.indexOf("npx lenj down"), 0, "npm test");

/** What each command must print. */
const expectations = [
  [/^npm start/, /lab is ready/],
  [/^kubectl apply/, /\/web created/],
  [/^kubectl rollout/, /successfully rolled out/],
  [/^curl/, /Hello from web-/],
  [/lenj kill/, /store-1/],
  [/lenj status/, /^node-3 +on +Ready/m],
  [/lenj dashboard/, /<title>Lenj/],
  [/^npm test/, /^[1-9]\d* passed, 0 failed/m],
  [/lenj down/, /^Lab is down/m],
];
const settings = ['kubectl() { npx lenj kubectl "$@"; }'];
const electionMsMax = 60_000;
let ingressPort = "9080";

for (const command of commands) {
  process.stdout.write(`\n$ ${command}\n`);
  if (command.startsWith("export ")) {
    settings.push(command);
    continue;
  }
  const before = command === "npm test" ? filesOutside() : undefined;
  let { code, output } = await type(command.replace(":9080", `:${ingressPort}`));
  // It exits with 1 until the store has a leader again.
  for (const endMs = performance.now() + electionMsMax; code === 1 && /lenj status/.test(command) && performance.now() < endMs;)
    ({ code, output } = await type(command));
  assert.equal(code, 0, `${command}: exit code ${code}`);
  assert.match(output, expectations.find(([pattern]) => pattern.test(command))?.[1] ?? assert.fail(`${command}: no expected output`));
  if (before !== undefined) assert.deepEqual(filesOutside(), before, "npm test changed files outside the checkout");
  if (command === "npm start") ingressPort = /http:\/\/127\.0\.0\.1:(\d+) +Ingresses/.exec(output)[1];
}
assert.ok(!existsSync(".lenj"), "the lab's state was not deleted");
// For manual.mjs.
const report = "dist/test/quick.json";
writeFileSync(
  report,
  JSON.stringify([...JSON.parse(readFileSync(report, "utf8")), { path: "scripts/test/first-run.mjs", failed: 0, commands }]),
);

/** A command that serves a page is interrupted when the page has loaded. */
async function type(command) {
  const shell = spawn("bash", ["-c", [...settings, command].join("\n")], { stdio: ["ignore", "pipe", "pipe"], detached: true });
  let output = "";
  let page;
  const onText = (text) => {
    process.stdout.write(text);
    output += text;
    const [url] = /http:\S+\?token=\S+(?=\n)/.exec(output) ?? [];
    if (url !== undefined && /lenj dashboard/.test(command)) page ??= loadPage(url).finally(() => process.kill(-shell.pid, "SIGINT"));
  };
  for (const stream of [shell.stdout, shell.stderr]) stream.setEncoding("utf8").on("data", onText);
  const [code] = await once(shell, "close");
  return page === undefined ? { code, output } : { code: 0, output: await page };
}

async function loadPage(url) {
  const login = await fetch(url, { redirect: "manual" });
  const cookie = login.headers.getSetCookie().map((header) => header.split(";")[0]);
  return (await fetch(new URL("/", url), { headers: { cookie: cookie.join("; ") } })).text();
}

/** npm itself writes to ~/.npm whenever it runs a script. */
function filesOutside() {
  const pruned = [process.cwd(), `${homedir()}/.npm`, "/tmp/node-compile-cache"].flatMap((path) => ["-path", path, "-prune", "-o"]);
  const found = execFileSync("find", [homedir(), "/tmp", "/var/tmp", ...pruned, "-print"], { encoding: "utf8" });
  return found.split("\n").sort();
}
