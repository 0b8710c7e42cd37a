import { startContainer } from "../testing/sandbox.js";
import { Images } from "./images.js";

const run = async (source: string) => (await startContainer("own", { source })).outcome();

describe("a user's image", () => {
  it.each([
    ['\uFEFFlog("a", { b: 1 });\r\nawait sleep(5); const env = 2; log(env)', 0, 'a {"b":1}\n2\n'],
    ["const start = Date.now(); setTimeout(() => log(new Date() - start), 60000)", 0, "60000\n"],
    ["let n = 0; const timer = setInterval(() => { log(++n); if (n === 2) clearInterval(timer) }, 10)", 0, "1\n2\n"],
    ['files.write("a/b", 1); log(files.list("/app/a"), files.read("a/b")); exit(3); log("after")', 3, '["b"] 1\n'],
    ['for (const x of ["while (;"]) for (let i = 0; i < 1; i++) { log(x, /for (a;b)/.source); }', 0, "while (; for (a;b)\n"],
    ['log(1);\nthrow new Error("broken")', 1, "1\nError: broken\n    at main.js:2\n"],
    ["const sum = 1 + // one\n  Number(2)\nlog(sum)", 0, "3\n"],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: it is the script's
    ["log(`${1 ? `wait a while (${3} s)` : 0}`)", 0, "wait a while (3 s)\n"],
    ["let n = 0; for (;;) if (++n > 2) break\nlog(n)", 0, "3\n"],
    ["const main = async () => exit(2); main()", 2, ""],
    ["setTimeout(() => { throw null })", 1, "null\n"],
    ['listen(80, ({ query }) => query); log(await (await fetch("127.0.0.1/?a=b")).json()); exit()', 0, '{"a":"b"}\n'],
    ['await fetch("127.0.0.1").catch((error) => log(error.code))', 0, "ECONNREFUSED\n"],
    ['useMemory(2000); log("after")', 137, ""],
  ])("runs %s", async (source, code, log) => expect(await run(source)).toEqual({ code, log }));

  it.each([
    ["while (true) {}", "without waiting"],
    ["for (;;) try { for (let i = 0; i < 1; ); } catch {}", "without waiting"],
    ["while (true) sleep(1000)", '"await" missing'],
    ["async function main() { await sleep(1); missing }\n// Start.\nmain()", "missing is not defined"],
    ["(async () => missing)()", "missing is not defined"],
    ['const url = "127.0.0.1"\nfetch(url)\n  .then(log)', "ECONNREFUSED"],
    ["const f = () => f(); f()", "call stack"],
    ["listen(80, log); listen(80, log)", "EADDRINUSE"],
    ['await sleep("1s")', "but got 1s"],
    ['listen(80, () => missing); await fetch("127.0.0.1")', "missing is not defined"],
  ])("crashes its container with %s", async (source, text) =>
    expect(await run(source)).toEqual({ code: 1, log: expect.stringContaining(text) }),
  );

  it("takes random numbers from the seed", async () => {
    const first = await run("log(Math.floor(Math.random() * 1e9))");
    expect(first.log).toMatch(/^\d+\n$/);
    expect(await run("log(Math.floor(Math.random() * 1e9))")).toEqual(first);
  });

  it("does not run if beforeCompile throws", async () => {
    const container = await startContainer("lenj.local/web:1");
    container.images.beforeCompile = (source) => {
      throw new Error(`refused ${source}`);
    };
    expect(() => container.images.define("own", "log(1)")).toThrow("refused log(1)");
    const result = await container.exec("sh", "-c", "node -e 'log(2)'; printf 'log(3)' > a.js; node a.js");
    expect(result).toEqual({ code: 1, stdout: "", stderr: "node: refused log(2)\nnode: refused log(3)\n" });
  });

  it("is refused with a syntax error or an invalid name", () => {
    expect(() => new Images().define("own", "log(")).toThrow('Cannot define image "own": SyntaxError');
    expect(() => new Images().define("own", 'import fs from "fs"')).toThrow("cannot use import");
    expect(() => new Images().define("Own", "")).toThrow("must be lowercase");
  });
});
