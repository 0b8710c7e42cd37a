// The namespace that kubectl would use. Upstream: client-go tools/clientcmd, loader.go.
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { type Mapping, mappingOf, mappingsOf, textOf } from "../lab-file/yaml-values.js";

/** That of the user's current context. If that context belongs to another cluster than the lab in `state`, that of the lab's kubeconfig. */
export function readCurrentNamespace(state: string): string {
  const { own, users } = readContexts(state);
  return (own.server === "" || own.server === users.server ? users : own).namespace || "default";
}

/** Whether the user's current context is one of this lab that names a namespace. */
export function hasUsersNamespace(state: string): boolean {
  const { own, users } = readContexts(state);
  return own.server === users.server && users.namespace !== "";
}

interface Context {
  readonly server: string;
  readonly namespace: string;
}

const readContexts = (state: string): { readonly own: Context; readonly users: Context } => ({
  own: readCurrentContext([join(state, "kubeconfig")]),
  users: readCurrentContext(process.env["KUBECONFIG"] ? process.env["KUBECONFIG"].split(delimiter) : [join(homedir(), ".kube/config")]),
});

/** Of several files, the first that has a value or an entry decides. */
function readCurrentContext(files: readonly string[]): Context {
  const configs = files.map(readConfig);
  const find = (kind: string, name: unknown): Mapping =>
    mappingOf(configs.flatMap((config) => mappingsOf(config[`${kind}s`])).find((entry) => entry["name"] === name)?.[kind]);
  const context = find("context", configs.map((config) => config["current-context"]).find(Boolean));
  return { server: textOf(find("cluster", context["cluster"])["server"]), namespace: textOf(context["namespace"]) };
}

/** A file that is missing or damaged selects nothing. */
function readConfig(file: string): Mapping {
  try {
    return mappingOf(parseYAML(readFileSync(file)).value);
  } catch {
    return {};
  }
}
