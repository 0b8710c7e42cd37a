// Further names from a file in the form of hosts(5). Each query sees its present content.
import { readFileSync, statSync } from "node:fs";
import { isIPv4 } from "node:net";
import { attempt } from "@lenj/base";

function parseHostsFile(text: string): [name: string, address: string][] {
  return text.split("\n").flatMap((line) => {
    const [address = "", ...names] = line.replace(/#.*/, "").trim().toLowerCase().split(/\s+/);
    return isIPv4(address) ? names.map((name): [string, string] => [name, address]) : [];
  });
}

/** Returns a function that gives the IPv4 address by name. `fixed` takes precedence. An empty path names no file. */
export function followHostsFile(path: string, fixed: Readonly<Record<string, string>>): () => ReadonlyMap<string, string> {
  let hosts = new Map(Object.entries(fixed));
  let version = "";
  return () => {
    const stats = path === "" ? undefined : attempt(() => statSync(path, { throwIfNoEntry: false }));
    const current = stats === undefined ? "" : `${stats.ino} ${stats.ctimeMs} ${stats.size}`;
    if (current !== version)
      hosts = new Map([...parseHostsFile(attempt(() => readFileSync(path, "utf8")) ?? ""), ...Object.entries(fixed)]);
    version = current;
    return hosts;
  };
}
