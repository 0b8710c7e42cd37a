// crictl for the container runtime of a virtual node.
import type { Command } from "@lenj/shell/process";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { parseFlags } from "./systemd.js";

type Node = NonNullable<ReturnType<VirtualLab["nodes"]["get"]>>;
type Row = readonly (string | number)[];

const shortID = (id: string): string => id.replace("sha256:", "").slice(0, 13);

function formatAge(ageMs: number): string {
  const seconds = Math.floor(ageMs / 1_000);
  if (seconds < 120) return `${seconds} seconds ago`;
  return seconds < 7_200 ? `${Math.floor(seconds / 60)} minutes ago` : `${Math.floor(seconds / 3_600)} hours ago`;
}

function formatColumns(rows: readonly Row[]): string {
  const width = (column: number): number => Math.max(...rows.map((row) => `${row[column]}`.length)) + 3;
  return rows
    .map((row) => `${row.reduce<string>((line, cell, column) => line + `${cell}`.padEnd(width(column)), "").trimEnd()}\n`)
    .join("");
}

export const crictl =
  ({ runtime }: Node): Command =>
  async ({ args, stdout, clock, signal }) => {
    const flags = parseFlags<{ all: true; quiet: true; follow: true; name: string; tail: string }>(
      args,
      ...["-a, --all", "-q, --quiet", "-f, --follow", "--name <pattern>", "--tail <count>"],
      "-r, --runtime-endpoint <url>",
    );
    const [verb, prefix] = flags.operands;
    const matches = (text: string, pattern = ""): boolean => new RegExp(pattern).test(text);
    const pods = runtime.all();
    const containers = pods.flatMap((pod) => pod.containers.map((container) => ({ ...container, pod })));
    const list = <T extends { readonly id: string }>(titles: string, items: readonly T[], rowOf: (item: T) => Row): void =>
      stdout(flags.quiet ? items.map(({ id }) => `${id}\n`).join("") : formatColumns([titles.split(","), ...items.map(rowOf)]));
    const ageOf = ({ createdAtMs }: { readonly createdAtMs: number }): string => formatAge(clock.wallMs() - createdAtMs);
    if (verb === "ps")
      list(
        "CONTAINER,IMAGE,CREATED,STATE,NAME,ATTEMPT,POD ID,POD,NAMESPACE",
        containers.filter(({ state, name }) => (flags.all || state === "running") && matches(name, flags.name)),
        (one) => [
          ...[shortID(one.id), shortID(one.imageID), ageOf(one), one.state.replace(/./, (letter) => letter.toUpperCase())],
          ...[one.name, one.restartCount, shortID(one.sandboxID), one.pod.name, one.pod.namespace],
        ],
      );
    else if (verb === "pods")
      list(
        "POD ID,CREATED,STATE,NAME,NAMESPACE,ATTEMPT",
        pods.filter(({ name }) => matches(name, flags.name)).flatMap((pod) => pod.sandboxes.map((sandbox) => ({ ...sandbox, pod }))),
        (one) => [shortID(one.id), ageOf(one), one.ready ? "Ready" : "NotReady", one.pod.name, one.pod.namespace, one.attempt],
      );
    else if (verb === "images" || verb === "image")
      list("IMAGE,TAG,IMAGE ID", await runtime.listImages(), ({ id, repoTags: [name = "<none>:<none>"] }) => {
        const [repository = "", tag = "latest"] = name.split(/:(?=[^/]*$)/);
        return [repository, tag, shortID(id)];
      });
    else if (verb === "logs" && prefix) {
      const [found, ...others] = containers.filter(({ id }) => id.startsWith(prefix));
      const log = others.length === 0 ? runtime.find(found?.id ?? "")?.workload.log : undefined;
      if (log === undefined) throw new Error(`container "${prefix}" ${found ? "is ambiguous" : "not found"}`);
      const options = { stream: "All", follow: flags.follow === true, timestamps: false, tailLines: Number(flags.tail ?? Infinity) };
      for await (const text of log.read(options as Parameters<typeof log.read>[0], signal)) stdout(text);
    } else throw new Error("The playground supports only ps [-a], pods, images and logs ID.");
    return 0;
  };
