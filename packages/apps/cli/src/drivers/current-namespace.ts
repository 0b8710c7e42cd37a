// The namespace that kubectl would use. Upstream: client-go tools/clientcmd, loader.go.

import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { attempt } from "@lenj/base";
import { type Mapping, mappingOf, mappingsOf, textOf } from "../lab-file/yaml-values.js";

/** That of the kubeconfig that `lenj kubectl` uses: the user's if {@link hasUsersNamespace}, and otherwise that of the lab in `state`. */
export function readCurrentNamespace(state: string): string {
  const { own, users } = readContexts(state);
  const isUsers = own.server === "" || isSameCluster(own, users);
  if (isUsers && users.namespace === "" && !["", "default"].includes(own.namespace))
    process.stderr.write(`Using the namespace ${own.namespace} of the lab's kubeconfig, because your current context names none.\n`);
  return (isUsers && users.namespace) || own.namespace || "default";
}

/** Whether the user's current context is one of this lab that names a namespace. */
export function hasUsersNamespace(state: string): boolean {
  const { own, users } = readContexts(state);
  return isSameCluster(own, users) && users.namespace !== "";
}

interface Context {
  readonly server: string;
  /** The CA's certificate in base64; empty if the context names none. */
  readonly authority: string;
  readonly namespace: string;
}

/** Labs that run one after the other have the same address. */
const isSameCluster = (own: Context, users: Context): boolean =>
  own.server === users.server && ["", own.authority].includes(users.authority);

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
  const cluster = find("cluster", context["cluster"]);
  const file = files.find((_, at) => mappingsOf(configs[at]?.["clusters"]).some(({ name }) => name === context["cluster"])) ?? "";
  return { server: textOf(cluster["server"]), authority: readAuthority(cluster, dirname(file)), namespace: textOf(context["namespace"]) };
}

function readAuthority(cluster: Mapping, directory: string): string {
  const [data, path] = [textOf(cluster["certificate-authority-data"]), textOf(cluster["certificate-authority"])];
  try {
    return data || (path && readFileSync(resolve(directory, path), "base64"));
  } catch {
    return path; // It differs from every certificate.
  }
}

/** A file that is missing or damaged selects nothing. */
function readConfig(file: string): Mapping {
  return attempt(() => mappingOf(parseYAML(readFileSync(file)).value)) ?? {};
}
