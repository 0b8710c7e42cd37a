// `npm run bench -- network`: our proxy beside kube-proxy (nftables mode), our DNS server beside CoreDNS, for one cluster in turn.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { intFlag, stringFlag } from "@lenj/component-base";
import { note } from "../aims.js";
import { requirePrograms } from "../programs.js";
import { missing, readFlags } from "../read-flags.js";
import { onInterrupt } from "../scratch.js";
import type { NetworkRow, NetworkSettings } from "./messages.js";

const flags = {
  "kube-proxy": stringFlag("Path of kube-proxy; without it only Lenj's proxy is measured"),
  coredns: stringFlag("Path of CoreDNS; without it only Lenj's DNS server is measured"),
  services: intFlag("Services with an endpoint each", 5_000),
  rounds: intFlag("Number of measurements of each row", 3),
} as const;

export async function benchNetwork(argv: readonly string[]): Promise<void> {
  const { kubeProxy, coredns, services, rounds } = readFlags("network", flags, argv, (values) => [
    ...missing("kube-proxy", values.kubeProxy),
    ...missing("coredns", values.coredns),
  ]);
  if (process.getuid?.() !== 0) throw new Error("nftables rules need root");
  requirePrograms({ nft: "nftables", dnsperf: "dnsperf", taskset: "util-linux", ip: "iproute2" });
  console.log(`${services} Services, ${cpus().length} CPUs (${cpus()[0]?.model}); ${rounds} alternating runs of each row.`);
  console.log("The DNS server and its clients have one CPU each.\n");
  const folder = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  const settings: NetworkSettings = { folder, kubeProxy, coredns, services, rounds };
  const program = fileURLToPath(new URL("./inside.js", import.meta.url));
  // A network of its own, with which all its rules go, and processes that end with the first.
  const unshared = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc", process.execPath, program, JSON.stringify(settings)];
  const child = spawn("unshare", unshared, { stdio: ["ignore", "pipe", "inherit"] });
  const kill = (): boolean => child.kill("SIGKILL");
  const stopListening = onInterrupt(kill);
  const exited = once(child, "exit");
  for await (const line of createInterface(child.stdout)) printRow(JSON.parse(line) as NetworkRow);
  const [code] = (await exited) as [number | null];
  stopListening();
  rmSync(folder, { recursive: true, force: true });
  if (code !== 0) throw new Error("the network benchmark did not finish");
}

function printRow({ row, sides }: NetworkRow): void {
  console.log(`${row.padEnd(44)}${sides.map(([name, value]) => `${name} ${value.toFixed(0)}`.padStart(18)).join("")}`);
  const [[, ours], [, theirs] = []] = sides as [readonly [string, number], (readonly [string, number])?];
  const [name, unit = ""] = row.split(", ") as [string, string?];
  note(name, { ours, ...(theirs !== undefined && { theirs }), unit });
}
