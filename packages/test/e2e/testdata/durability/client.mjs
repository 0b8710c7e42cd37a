// Adds numbers to a new set at $WRITE, and reads them at the end. With pragmas as its argument it talks to the sqlite3 shell, otherwise to rename.mjs.
// It keeps its connection to the shell, because SQLite checkpoints and syncs its write-ahead log when the last one closes.
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { call } from "./lib.mjs";

const [pragmas] = process.argv.slice(2);
const name = `set_${Date.now()}`;
const [host, port] = process.env.WRITE.split(":");
const print = (/** @type {object} */ line) => process.stdout.write(`${JSON.stringify(line)}\n`);
/** @type {{ socket: import("node:net").Socket, lines: AsyncIterator<string> } | undefined} */
let shell;

function open() {
  const socket = connect({ host, port: Number(port), noDelay: true, timeout: 10_000 });
  socket.on("error", () => {}).on("timeout", () => socket.destroy(new Error("timeout")));
  socket.write(`pragma busy_timeout=2000; ${pragmas}; create table if not exists ${name}(n);\n`);
  return { socket, lines: createInterface(socket)[Symbol.asyncIterator]() };
}

/**
 * The shell exits at its first error, so a result proves that all statements before it succeeded.
 * @param {string} statements
 */
async function query(statements) {
  shell ??= open();
  shell.socket.write(`${statements};\n`);
  let last = "";
  for (let line = await shell.lines.next(); !line.done; line = await shell.lines.next()) {
    last = line.value;
    if (last.startsWith("result|")) return JSON.parse(last.split("|")[1]);
  }
  throw new Error(`the connection was closed ${last}`);
}

/** @type {(f: string, value: number | null, statements: string) => Promise<void>} */
async function operate(f, value, statements) {
  print({ type: "invoke", f, value });
  try {
    const result = await (pragmas ? query(statements) : call(process.env.WRITE, `/${f}/${value}/${name}`, { timeoutMs: 10_000 }));
    print({ type: "ok", value: value ?? result });
  } catch (error) {
    print({ type: "unknown", error: error.message });
    shell?.socket.destroy();
    shell = undefined;
    await setTimeout(200);
  }
}

process.stdin.resume();
for (let n = 1; !process.stdin.readableEnded; n++) {
  await operate("add", n, `insert into ${name} values(${n}); select 'result', ${n}`);
  await setTimeout(20);
}
await operate("read", null, `select 'result', json_group_array(n) from ${name}`);
shell?.socket.destroy();
