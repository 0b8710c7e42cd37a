// A kubeconfig in memory. The transport has one server and one identity, so only the initial cluster and user can connect.
import { isEqual } from "../api/create-patch.js";
import { quote } from "./errors.js";

/** The fields of a cluster, a context or a user. */
export type Entry = Record<string, string | boolean | undefined>;
export const entryKinds = ["cluster", "context", "user"] as const;
export type EntryKind = (typeof entryKinds)[number];

/** What the transport is connected to. */
export interface Connection {
  readonly context: string;
  readonly cluster: readonly [name: string, fields: Entry];
  readonly user: readonly [name: string, fields: Entry];
}

export const defaultConnection: Connection = {
  context: "lenj",
  cluster: ["lenj", { server: "https://127.0.0.1:6443" }],
  user: ["admin", {}],
};

export type KubeconfigContents = Pick<Kubeconfig, "current" | "entries">;

export class Kubeconfig {
  current: string;
  readonly entries: Readonly<Record<EntryKind, Map<string, Entry>>>;

  constructor(
    readonly connection: Connection,
    namespace: string,
  ) {
    const { context, cluster, user } = connection;
    this.current = context;
    this.entries = {
      cluster: new Map([[cluster[0], { ...cluster[1] }]]),
      context: new Map([[context, { cluster: cluster[0], user: user[0], ...(namespace !== "default" && { namespace }) }]]),
      user: new Map([[user[0], { ...user[1] }]]),
    };
  }

  copyContents(): KubeconfigContents {
    return structuredClone({ current: this.current, entries: this.entries });
  }

  replaceContents({ current, entries }: KubeconfigContents): void {
    this.current = current;
    for (const kind of entryKinds) {
      this.entries[kind].clear();
      for (const [name, entry] of entries[kind]) this.entries[kind].set(name, { ...entry });
    }
  }

  /** Empty if the context or its field is missing. */
  fieldOf(context: string, field: "cluster" | "user" | "namespace"): string {
    return String(this.entries.context.get(context)?.[field] ?? "");
  }

  namespaceOf(context: string = this.current): string {
    return this.fieldOf(context, "namespace") || "default";
  }

  /** Why the context cannot send requests. Sending them anyway would give another user the administrator's permissions. */
  problemOf(context: string): string | undefined {
    if (!this.entries.context.has(context))
      return `${context === "" ? "current-context is not set" : `context ${quote(context)} does not exist`}. Select one with 'kubectl config use-context'.`;
    const { cluster, user } = this.connection;
    if (this.entries.cluster.get(this.fieldOf(context, "cluster"))?.["server"] !== cluster[1]["server"])
      return `the built-in kubectl reaches only ${cluster[1]["server"]}, and context ${quote(context)} has another server.`;
    if (this.fieldOf(context, "user") !== user[0] || !isEqual(this.entries.user.get(user[0]), user[1]))
      return `the built-in kubectl authenticates only as ${quote(user[0])}, and context ${quote(context)} has other credentials. To act as another user, use --as=USER in a context of ${quote(user[0])}.`;
    return undefined;
  }
}
