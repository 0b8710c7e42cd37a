// The file that --kubeconfig names.
import { resolvePath } from "@lenj/shell/files";
import type { Process } from "@lenj/shell/process";
import { parseDocuments, readFile } from "../api/documents.js";
import { formatYAML } from "../print/yaml.js";
import { type Connection, type Entry, type EntryKind, entryKinds, Kubeconfig } from "./kubeconfig.js";

type Document = { "current-context"?: string } & Partial<Record<`${EntryKind}s`, ({ name: string } & Record<EntryKind, Entry>)[]>>;

/** Undefined if the kubeconfig in memory applies, which stands for ~/.kube/config. `save` writes the file only if the kubeconfig changed. */
export function openKubeconfig(
  connection: Connection,
  io: Process,
  name: string | undefined,
  mayCreate: boolean,
): { config: Kubeconfig; save(): void } | undefined {
  if (name === undefined) return undefined;
  const path = resolvePath(io.cwd, name);
  const isMissing = io.files.typeOf(path) === undefined;
  if (isMissing && path === `${io.env["HOME"]}/.kube/config`) return undefined;
  const [document = {}] = parseDocuments(isMissing && mayCreate ? "" : readFile(io, name), name) as Document[];
  const config = new Kubeconfig(connection, "default");
  config.current = document["current-context"] ?? "";
  for (const kind of entryKinds) {
    config.entries[kind].clear();
    for (const item of document[`${kind}s`] ?? []) config.entries[kind].set(item.name, item[kind]);
  }
  const format = (): string => {
    const lists = entryKinds.map((kind) => [`${kind}s`, [...config.entries[kind]].map(([key, entry]) => ({ name: key, [kind]: entry }))]);
    return formatYAML({ apiVersion: "v1", kind: "Config", ...document, "current-context": config.current, ...Object.fromEntries(lists) });
  };
  const before = format();
  return { config, save: () => void (format() !== before && io.files.write(path, format())) };
}
