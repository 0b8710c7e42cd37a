// Completion candidates: commands, flags, resource types and object names.

import { cut } from "@lenj/base";
import { type GroupVersionResource, resources } from "@lenj/client";
import { readError } from "@lenj/client/raw/response-error";
import { readBody } from "@lenj/client/raw/transport";
import { itemsOf, type List, pathOf } from "../api/api.js";
import { discover, requireType } from "../api/resource-types.js";
import { nameOf } from "../api/workloads.js";
import { CommandLine, flagsOf } from "./flags.js";
import { nextWords } from "./help.js";
import type { Session } from "./invocation.js";
import { route } from "./route.js";
import { globalFlags, outputFormatsOf, type Subcommand } from "./subcommand.js";

export async function complete(commands: readonly Subcommand[], session: Readonly<Session>, words: readonly string[]): Promise<string[]> {
  const partial = words.at(-1) ?? "";
  // A line that does not parse, or a server that does not respond, leaves nothing to offer.
  const candidates = await candidatesAfter(commands, session, words.slice(0, -1), partial).catch(() => []);
  return [...new Set(candidates)].filter((candidate) => candidate.startsWith(partial)).sort();
}

async function candidatesAfter(
  commands: readonly Subcommand[],
  session: Readonly<Session>,
  words: readonly string[],
  partial: string,
): Promise<string[]> {
  const get = async <T>(path: string, accept = "application/json"): Promise<T> => {
    const response = await session.transport.request({ method: "GET", path, headers: { accept } });
    if (response.status !== 200) throw await readError(response);
    return JSON.parse(await readBody(response)) as T;
  };
  const names = async (type: GroupVersionResource, namespace?: string): Promise<string[]> =>
    itemsOf(await get<List>(pathOf({ type, namespace }))).map(nameOf);

  const { path, command, rest } = route(commands, words);
  const table = { ...globalFlags, ...command?.flags };
  const previous = words.at(-1);
  if (words.includes("--")) return [];
  if (partial.startsWith("-")) return flagsOf(table).map(({ name }) => `--${name}`);
  if (previous === "-n" || previous === "--namespace") return names(resources.namespaces);
  if (previous === "-o" || previous === "--output") return outputFormatsOf(table);
  const line = new CommandLine(rest, table, "");
  if (command?.usage === undefined) return line.args.length === 0 ? nextWords(commands, path) : [];

  const namespace = line.text("namespace") ?? session.config.namespaceOf(line.text("context"));
  const placeholder = /\w+/.exec(command.usage)?.[0];
  const [typeWord, nameWord] = cut(partial, "/");
  if (placeholder === "NODE") return names(resources.nodes);
  if (placeholder === "POD" && nameWord === undefined) return line.args.length === 0 ? names(resources.pods, namespace) : [];
  if (placeholder !== "TYPE" && placeholder !== "POD") return [];
  const types = await discover(get).catch(() => session.knownTypes ?? []);
  const chosen = nameWord === undefined ? line.args[0] : typeWord;
  if (chosen === undefined) return types.filter(({ verbs }) => verbs.includes("get")).map(({ resource }) => resource);
  const type = requireType(types, chosen);
  const found = await names(type, type.namespaced ? namespace : undefined);
  return nameWord === undefined ? found.filter((name) => !line.args.includes(name)) : found.map((name) => `${typeWord}/${name}`);
}
