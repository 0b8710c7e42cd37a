// Adds a lab's entries to the user's kubeconfig and removes them again. All other entries and comments are preserved. Pure.
import type { Document, YAMLMap, YAMLSeq } from "yaml";
import loadYAMLLibrary from "./yaml-library.cjs";

const parse = (text: string): Document.Parsed => loadYAMLLibrary().parseDocument(text);

interface Entry {
  readonly name: string;
}
interface Kubeconfig {
  readonly clusters: readonly (Entry & { readonly cluster: object })[];
  readonly contexts: readonly (Entry & { readonly context: { readonly namespace?: string } })[];
  readonly users: readonly (Entry & { readonly user: object })[];
}

const lists = ["clusters", "users", "contexts"] as const;
const topLevelKeys: readonly string[] = [...lists, "apiVersion", "current-context", "preferences", "extensions"];

/** Adds the lab's cluster, user and context, all called `name`. `cluster` replaces the lab's. Throws Error if the text is not a kubeconfig. */
export function mergeKubeconfig(text: string, lab: string, name: string, isCurrent: boolean, cluster?: object): string {
  const { clusters, users } = parse(lab).toJS() as Kubeconfig;
  const document = readDocument(text);
  // Keep settings such as the namespace that `kubectl config set-context` added.
  const context = (document.toJS() as Partial<Kubeconfig>).contexts?.find((entry) => entry.name === name)?.context;
  const entries = {
    clusters: { name, cluster: cluster ?? clusters[0]?.cluster },
    users: { name, user: users[0]?.user },
    contexts: { name, context: { ...context, cluster: name, user: name } },
  };
  for (const list of lists) {
    removeNamed(document, list, name);
    const found = document.get(list);
    // An empty list is written as [], whose style would put the new entry on one line.
    if (!isSequence(found) || found.items.length === 0) document.set(list, document.createNode([]));
    document.addIn([list], document.createNode(entries[list]));
  }
  if (isCurrent) document.set("current-context", name);
  return formatLike(text, document);
}

/** Removes the entries. If the lab's context was the current one, `before` takes its place. */
export function unmergeKubeconfig(text: string, name: string, before: string): string {
  const document = readDocument(text);
  for (const list of lists) removeNamed(document, list, name);
  if (document.get("current-context") === name) document.set("current-context", before);
  return formatLike(text, document);
}

/** Whether the text has a cluster, user or context called `name` that no lab put there. A lab's cluster has an extension of Lenj's. */
export function hasForeignEntry(text: string, name: string): boolean {
  const config = readDocument(text).toJS() as Partial<Kubeconfig>;
  const find = (list: (typeof lists)[number]): Entry | undefined => (config[list] as Entry[] | undefined)?.find((one) => one.name === name);
  return lists.some((list) => find(list) !== undefined) && !JSON.stringify(find("clusters") ?? {}).includes('"name":"lenj.dev/');
}

/** The fields of the cluster called `name`, or else of the first. */
export function clusterOf(text: string, name?: string): Readonly<Record<string, string>> | undefined {
  const { clusters } = readDocument(text).toJS() as Partial<Kubeconfig>;
  return clusters?.find((entry) => name === undefined || entry.name === name)?.cluster as Record<string, string> | undefined;
}

export function namespaceOf(text: string, name: string): string {
  const { contexts } = readDocument(text).toJS() as Partial<Kubeconfig>;
  return contexts?.find((entry) => entry.name === name)?.context?.namespace || "default";
}

/** Sets the default namespace of the context called `name`, if there is one. */
export function withNamespace(text: string, name: string, namespace: string): string {
  const document = readDocument(text);
  const index = (document.toJS() as Partial<Kubeconfig>).contexts?.findIndex((entry) => entry.name === name) ?? -1;
  if (index < 0) return text;
  document.setIn(["contexts", index, "context", "namespace"], namespace);
  return formatLike(text, document);
}

/** Clients read a file that begins with a brace as strict JSON. */
const formatLike = (text: string, document: Document.Parsed): string =>
  text.trimStart().startsWith("{") ? `${JSON.stringify(document.toJS(), null, 2)}\n` : document.toString({ lineWidth: 0 });

export const currentContext = (text: string): string => String(readDocument(text).get("current-context") ?? "");

function readDocument(text: string): Document.Parsed {
  // A file of comments only keeps them.
  const document = parse(/^\s*[^\s#]/m.test(text) ? text : `${text}\napiVersion: v1\nkind: Config\n`.trimStart());
  const [problem] = document.errors;
  if (problem !== undefined) throw new Error(problem.message);
  const value = document.toJS() as Record<string, unknown> | null;
  const isKubeconfig =
    typeof value === "object" &&
    value !== null &&
    (value["kind"] === undefined ? Object.keys(value).every((key) => topLevelKeys.includes(key)) : value["kind"] === "Config");
  if (!isKubeconfig || Array.isArray(value)) throw new Error("it is not a kubeconfig");
  return document;
}

function removeNamed(document: Document.Parsed, list: string, name: string): void {
  const found = document.get(list);
  if (!isSequence(found)) return;
  found.items = found.items.filter((item) => (item as YAMLMap).get("name") !== name);
}

const isSequence = (node: unknown): node is YAMLSeq => Array.isArray((node as YAMLSeq | undefined)?.items);
