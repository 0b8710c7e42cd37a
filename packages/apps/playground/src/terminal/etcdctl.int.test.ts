// The playground's etcdctl against the real one, on the same store.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { SystemClock } from "@lenj/base";
import { programOf } from "@lenj/base/programs";
import { eventually, freePort, itNeeding, temporaryDirectory } from "@lenj/base/testing";
import { createEtcdClient } from "@lenj/etcd-client";
import { standardCommands } from "@lenj/shell/commands";
import { MemoryFiles } from "@lenj/shell/files";
import { Shell } from "@lenj/shell/shell";
import { createEtcdctl, withFlagsLast } from "./etcdctl.js";
import { runProgram } from "./program.js";

const script = `
etcdctl put a/1 one; etcdctl put a/2 two; echo three | etcdctl put b
etcdctl get a/1; etcdctl get none; etcdctl get a/2 c
etcdctl get a/ --prefix --keys-only; etcdctl get "" --prefix --limit=2 --print-value-only
etcdctl get a/ --prefix --rev 2 --consistency s
etcdctl del a/ --prefix; etcdctl del b; etcdctl del b
etcdctl member list; etcdctl -w table member list`;

itNeeding(
  ["etcdctl"],
  "prints what etcdctl prints",
  async () => {
    const directory = temporaryDirectory("etcdctl");
    const [url, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    const flags = [
      `--data-dir=${directory}/data`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peer}`,
    ];
    const store = spawn(process.execPath, [programOf("store"), ...flags], { stdio: "ignore" });
    const exited = once(store, "exit");
    try {
      const real = (text: string) =>
        spawnSync("sh", ["-ec", text], { encoding: "utf8", env: { ...process.env, ETCDCTL_ENDPOINTS: new URL(url).host } });
      await eventually("the store", () => real("etcdctl get a").status === 0, 90_000);
      const expected = real(script);
      expect(expected.status).toBe(0);
      const program = createEtcdctl(
        () => createEtcdClient({ endpoints: [url] }),
        () => Promise.reject(new Error("the script saves no snapshot")),
      );
      const shell = new Shell({
        files: new MemoryFiles(),
        clock: new SystemClock(),
        commands: { ...standardCommands, etcdctl: (call) => runProgram(program, { ...call, args: withFlagsLast(call.args) }) },
      });
      let output = "";
      const write = (text: string): string => (output += text);
      await shell.run(script, { stdout: write, stderr: write, signal: new AbortController().signal });
      expect(output).toBe(expected.stdout);
    } finally {
      store.kill("SIGKILL");
      await exited;
    }
  },
  120_000,
);
