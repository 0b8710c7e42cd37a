// The kubeconfig in a lab's state directory. Pure.
//
// It has two contexts for the same cluster. "lenj" has that name in every lab, and programs rely on it. The other has a name of its own,
// as do its cluster and user, because kubectl keeps only the first entry of each name when $KUBECONFIG lists several files.
import { parseYAML } from "@lenj/apimachinery/yaml";

interface Kubeconfig {
  readonly "current-context"?: string;
  readonly clusters: readonly { readonly cluster: { readonly extensions?: readonly object[] } }[];
  readonly users: readonly object[];
  readonly contexts: readonly { readonly name: string; readonly context?: { readonly namespace?: string } }[];
}

const labExtension = { name: "lenj.dev/lab", extension: {} };

/** Adds the entries called `name` to a kubeconfig of formatKubeconfig(). Keeps the context and namespaces that were selected in `earlier`. */
export function withOwnContext(text: string, name: string, earlier: string): string {
  const config = JSON.parse(text) as Kubeconfig;
  const { contexts: before = [], "current-context": selected } = parseSelection(earlier);
  const current = before.find((entry) => entry.name === selected);
  const contexts = [...config.contexts, { name, context: { cluster: name, user: name } }].map((entry) => ({
    ...entry,
    context: { ...entry.context, namespace: (before.find((one) => one.name === entry.name) ?? current)?.context?.namespace },
  }));
  // An extension marks the entry as a lab's in other files. Beside kube-apiserver, it cannot be that of the gRPC API.
  const clusters = config.clusters.map((entry) => ({
    ...entry,
    cluster: { ...entry.cluster, extensions: entry.cluster.extensions ?? [labExtension] },
  }));
  const document = {
    ...config,
    clusters: [...clusters, { ...clusters[0], name }],
    users: [...config.users, { ...config.users[0], name }],
    contexts,
    ...(selected === name && { "current-context": name }),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}

/** A damaged file selects nothing, and is replaced. */
function parseSelection(text: string): Partial<Kubeconfig> {
  try {
    const config = parseYAML(text).value as Kubeconfig;
    return config.contexts.every(({ name }) => typeof name === "string") ? config : {};
  } catch {
    return {};
  }
}
