// Signals in any order, to processes of hosts and of nodes: each is alive again afterwards, and what is said of it is true.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { eventually } from "@lenj/base/testing";
import { childrenOf, enterCommand, observeProcess } from "../nodes/drivers/node-sandbox.js";
import { SupervisedProcess } from "./supervised-process.js";

const waitMs = 30_000;
const program = ["sleep", "1000"] as const;
const env = { PATH: process.env["PATH"] ?? "/usr/bin:/bin" };
const verbs = ["pause", "resume", "kill", "terminate", "restart"] as const;
type Verb = (typeof verbs)[number];

let folder: string;
let node: ChildProcess;
let nodePid: number;

beforeAll(async () => {
  folder = mkdtempSync(`${tmpdir()}/lenj-processes-`);
  // As a node has them; an ordinary user gets them inside a user namespace, which is then entered, too.
  const namespaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--fork", "--kill-child=SIGKILL", "--mount-proc"];
  node = spawn("unshare", [...namespaces, "sleep", "1000"], { stdio: "ignore" });
  nodePid = await eventually("the node's first process", () => childrenOf(node.pid as number)[0]);
}, waitMs);

afterAll(async () => {
  const ended = new Promise((resolve) => node.once("exit", resolve));
  for (const pid of childrenOf(node.pid as number)) process.kill(pid, "SIGKILL");
  await ended;
  rmSync(folder, { recursive: true, force: true });
});

const hosts = {
  host: () => ({ program: program[0], args: [program[1]], env, entersPidNamespace: false }),
  node: () => ({ ...enterCommand(nodePid, [], program), env, entersPidNamespace: true }),
};

const orders: (readonly Verb[])[] = verbs.flatMap((first) => verbs.map((second) => [first, second]));

(process.getuid?.() === 0 || process.env["CI"] === "true" ? describe : describe.skip).each(["host", "node"] as const)(
  "a process of a %s",
  (where) => {
    const create = (name: string, events: string[] = []): SupervisedProcess =>
      new SupervisedProcess({
        spec: { name },
        logFile: `${folder}/${where}-${name}.log`,
        command: hosts[where],
        onEvent: ({ text }) => events.push(text),
      });

    it(
      "that was paused, resumed, killed and restarted in any order comes back when it dies, and stops when told",
      async () => {
        await Promise.all(
          orders.map(async (order) => {
            const supervised = create(order.join("-"));
            supervised.start();
            for (const verb of order) await act(supervised, verb);
            const before = await running(supervised);
            await supervised.kill("SIGKILL", false);
            const after = await eventually(`${order.join(", ")}: another process`, () => {
              const pid = supervised.pid();
              return pid !== before && supervised.phase === "running" ? pid : undefined;
            });
            await supervised.pause(false);
            await supervised.stop(waitMs);
            expect({ order, phase: supervised.phase, pid: supervised.pid(), left: observeProcess(after) }).toEqual({
              order,
              phase: "stopped",
              pid: undefined,
              left: "gone",
            });
          }),
        );
      },
      4 * waitMs,
    );

    it(
      "is called paused whoever stopped it, and held when it was killed to stay down",
      async () => {
        const supervised = create("held");
        supervised.start();
        process.kill(await running(supervised), "SIGSTOP");
        await eventually("it to be paused", () => supervised.phase === "paused" || undefined);
        await supervised.kill("SIGKILL", true);
        await eventually("it to be held", () => supervised.phase === "held" || undefined);
        expect(supervised.pid()).toBeUndefined();
        await expect(supervised.kill("SIGKILL", false)).rejects.toThrow("held is not running (held): start it with `lenj start held`");
        expect(supervised.record.lastExit).toBe("SIGKILL");
        expect(supervised.start()).toBe(true);
        await running(supervised);
        expect(supervised.start()).toBe(false);
        await supervised.stop(waitMs);
      },
      2 * waitMs,
    );
  },
);

it.each([
  ["", "echo no disk here >&2"],
  [
    ", also when it said much after that",
    `echo '{"level":"error","message":"no disk here"}'; yes '{"level":"warn","message":"Cannot write"}' | head -c 100000`,
  ],
])(
  "a process that dies by itself is quoted%s",
  async (_, script) => {
    const events: string[] = [];
    const logFile = `${folder}/broken-${script.length}.log`;
    const supervised = new SupervisedProcess({
      spec: { name: "broken" },
      logFile,
      command: () => ({ program: "sh", args: ["-c", `${script}; exit 3`], env, entersPidNamespace: false }),
      onEvent: ({ text }) => events.push(text),
    });
    supervised.start();
    await eventually("its end", () => events[1]);
    await supervised.stop(0);
    expect(events.slice(0, 2)).toEqual(["started", "ended (exit code 3: no disk here); starts again in 100 ms"]);
    expect(readFileSync(logFile, "utf8")).toContain("no disk here");
  },
  waitMs,
);

async function act(supervised: SupervisedProcess, verb: Verb): Promise<void> {
  const pid = await eventually("a process", () => supervised.pid());
  if (verb === "pause") await supervised.pause(false);
  else if (verb === "resume") supervised.resume();
  else if (verb === "restart") {
    await supervised.stop(waitMs);
    supervised.start();
  } else {
    await supervised.kill(verb === "kill" ? "SIGKILL" : "SIGTERM", false);
    await eventually(`${pid} to be gone`, () => observeProcess(pid) === "gone" || undefined);
  }
}

/** Its pid once it runs; one that is paused goes on. */
function running(supervised: SupervisedProcess): Promise<number> {
  return eventually("it to run", () => {
    if (supervised.phase === "paused") supervised.resume();
    return supervised.phase === "running" ? supervised.pid() : undefined;
  });
}
