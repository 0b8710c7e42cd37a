// The commands that read and change the kubeconfig.
import { capitalize } from "@lenj/base";
import { encodeBase64 } from "@lenj/base/bytes";
import { resolvePath } from "@lenj/shell/files";
import { readFile } from "../api/documents.js";
import { quote, UsageError, unsupported } from "../cli/errors.js";
import type { FlagTable } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import { type Entry, type EntryKind, entryKinds } from "../cli/kubeconfig.js";
import { noHeadersFlag, type Subcommand } from "../cli/subcommand.js";
import { formatRows } from "../print/columns.js";
import { sortedEntries } from "../print/order.js";
import { formatYAML } from "../print/yaml.js";

/** In messages, where kubectl has the path of its file. */
const location = "kubeconfig";
const fileFields = ["certificate-authority", "client-certificate", "client-key"];
const fields: Readonly<Record<EntryKind, readonly string[]>> = {
  cluster: ["server", "certificate-authority", "insecure-skip-tls-verify", "tls-server-name"],
  context: ["cluster", "user", "namespace"],
  user: ["client-certificate", "client-key", "token", "username", "password"],
};
/** kubectl prints these even if they are empty. */
const requiredFields: Readonly<Record<EntryKind, Entry>> = { cluster: { server: "" }, context: { cluster: "", user: "" }, user: {} };

const namesOf = ({ session }: Invocation, kind: EntryKind): string[] => [...session.config.entries[kind].keys()].sort();

function requireArgs({ args }: Invocation, count: number): readonly string[] {
  if (args.length !== count) throw new UsageError(`Unexpected args: [${args.join(" ")}]`);
  return args;
}

function redact(entry: Entry): Entry {
  const hide = (key: string): string | undefined =>
    key.endsWith("-data") ? "DATA+OMITTED" : /^(token|password)$/.test(key) ? "REDACTED" : undefined;
  return Object.fromEntries(sortedEntries(entry).map(([key, value]) => [key, hide(key) ?? value]));
}

const view: Subcommand = {
  name: "config view",
  summary: "Show the kubeconfig",
  flags: {
    "--minify": "show only what the current context uses",
    "--raw": "show certificates, tokens and passwords",
    "--flatten": "same as --raw",
    "-o, --output=FORMAT": "yaml, json, jsonpath=TEMPLATE or go-template=TEMPLATE",
  },
  run(call) {
    const { flags, context } = call;
    const { config } = call.session;
    const isMinified = flags.is("minify");
    if (isMinified && !config.entries.context.has(context))
      throw new Error(context === "" ? "current-context must exist in order to minify" : `cannot locate context ${context}`);
    const lists = entryKinds.map((kind) => {
      const items = namesOf(call, kind)
        .filter((name) => !isMinified || name === (kind === "context" ? context : config.fieldOf(context, kind)))
        .map((name) => {
          const entry = { ...requiredFields[kind], ...Object.fromEntries(sortedEntries(config.entries[kind].get(name))) };
          return { name, [kind]: flags.is("raw") || flags.is("flatten") ? entry : redact(entry) };
        });
      return [`${kind}s`, items.length === 0 ? null : items] as const;
    });
    const current = isMinified ? context : config.current;
    const document = { apiVersion: "v1", kind: "Config", preferences: {}, "current-context": current, ...Object.fromEntries(lists) };
    call.io.stdout((call.printer ?? formatYAML)(document));
  },
};

const currentContext: Subcommand = {
  name: "config current-context",
  summary: "Show the name of the current context",
  run(call) {
    if (call.session.config.current === "") throw new Error("current-context is not set");
    call.print(call.session.config.current);
  },
};

const getContexts: Subcommand = {
  name: "config get-contexts",
  usage: "[NAME...]",
  summary: "List the contexts",
  flags: { "-o, --output=FORMAT": "name", ...noHeadersFlag },
  run(call) {
    const { config } = call.session;
    for (const name of call.args) if (!config.entries.context.has(name)) call.errors.push(new Error(`context ${name} not found`));
    const names = namesOf(call, "context").filter((name) => call.args.length === 0 || call.args.includes(name));
    if (call.flags.has("output")) return call.io.stdout(formatRows(names.map((name) => [name])));
    const rows = names.map((name) => [
      name === config.current ? "*" : " ",
      name,
      ...(["cluster", "user", "namespace"] as const).map((field) => config.fieldOf(name, field)),
    ]);
    if (!call.flags.is("no-headers")) rows.unshift(["CURRENT", "NAME", "CLUSTER", "AUTHINFO", "NAMESPACE"]);
    call.io.stdout(formatRows(rows));
  },
};

const getNames = (kind: EntryKind): Subcommand => ({
  name: `config get-${kind}s`,
  summary: `List the ${kind}s`,
  run: (call) => call.print(["NAME", ...namesOf(call, kind)].join("\n")),
});

const useContext: Subcommand = {
  name: "config use-context",
  aliases: ["use"],
  usage: "NAME",
  summary: "Select the current context",
  run(call) {
    const [name = ""] = requireArgs(call, 1);
    if (!call.session.config.entries.context.has(name)) throw new Error(`no context exists with the name: ${quote(name)}`);
    call.session.config.current = name;
    call.print(`Switched to context ${quote(name)}.`);
  },
};

/** Copies the flags into the entry, which it creates if necessary. */
function setFields({ session, flags, io }: Invocation, kind: EntryKind, name: string): void {
  const entry = { ...session.config.entries[kind].get(name) };
  for (const field of fields[kind].filter((one) => flags.has(one))) {
    const value = flags.text(field);
    if (value !== undefined && fileFields.includes(field)) {
      const isEmbedded = flags.is("embed-certs");
      entry[field] = isEmbedded ? undefined : resolvePath(io.cwd, value);
      entry[`${field}-data`] = isEmbedded ? encodeBase64(readFile(io, value)) : undefined;
    } else entry[field] = field === "insecure-skip-tls-verify" ? flags.is(field) || undefined : value;
  }
  session.config.entries[kind].set(name, entry);
}

const setContext: Subcommand = {
  name: "config set-context",
  usage: "NAME | --current",
  summary: "Create or change a context, such as its default namespace",
  flags: { "--current": "change the current context", "--cluster=NAME": "cluster of the context", "--user=NAME": "user of the context" },
  run(call) {
    const { config } = call.session;
    const isCurrent = call.flags.is("current");
    if (isCurrent && call.args.length > 0) throw new Error("you cannot specify both a context name and --current");
    if (!isCurrent && call.args.length === 0) throw new Error("you must specify a non-empty context name or --current");
    const [name = config.current] = requireArgs(call, isCurrent ? 0 : 1);
    if (name === "") throw new Error("no current context is set");
    const operation = config.entries.context.has(name) ? "modified" : "created";
    setFields(call, "context", name);
    call.print(`Context ${quote(name)} ${operation}.`);
  },
};

const setEntry = (word: string, kind: EntryKind, flags: FlagTable): Subcommand => ({
  name: `config set-${word}`,
  usage: "NAME",
  summary: `Create or change a ${kind}`,
  flags: { ...flags, "--embed-certs": "store the contents of the files instead of their paths" },
  run(call) {
    const [name = ""] = requireArgs(call, 1);
    setFields(call, kind, name);
    call.print(`${capitalize(kind)} ${quote(name)} set.`);
  },
});

const setCluster = setEntry("cluster", "cluster", {
  "--server=URL": "address of the API server",
  "--certificate-authority=FILE": "CA certificate of the API server",
  "--insecure-skip-tls-verify": "do not verify the server's certificate",
  "--tls-server-name=NAME": "name to expect in the server's certificate",
});

const setCredentials = setEntry("credentials", "user", {
  "--client-certificate=FILE": "client certificate",
  "--client-key=FILE": "private key of the client certificate",
  "--token=TOKEN": "bearer token",
  "--username=NAME": "user name for basic authentication",
  "--password=PASSWORD": "password for basic authentication",
});

const setProperty = (verb: "set" | "unset"): Subcommand => ({
  name: `config ${verb}`,
  usage: verb === "set" ? "PROPERTY VALUE" : "PROPERTY",
  summary: `${capitalize(verb)} a property, such as current-context or contexts.NAME.namespace`,
  run(call) {
    const { config } = call.session;
    const [property = "", value] = requireArgs(call, verb === "set" ? 2 : 1);
    const kind = entryKinds.find((one) => property.startsWith(`${one}s.`));
    const field = kind && fields[kind].find((one) => property.endsWith(`.${one}`));
    if (property === "current-context") config.current = value ?? "";
    else if (kind === undefined || (field === undefined && verb === "set"))
      throw unsupported(
        `the property ${quote(property)}`,
        "Use current-context, or a field of clusters.NAME, contexts.NAME or users.NAME.",
      );
    else {
      const entries = config.entries[kind];
      const name = property.slice(kind.length + 2, (field && -field.length - 1) || undefined);
      if (verb === "unset" && !entries.has(name)) throw new Error(`current map key \`${name}\` is invalid`);
      if (field === undefined) entries.delete(name);
      else
        entries.set(name, { ...entries.get(name), [field]: field === "insecure-skip-tls-verify" ? value === "true" || undefined : value });
    }
    call.print(`Property ${quote(property)} ${verb}.`);
  },
});

const renameContext: Subcommand = {
  name: "config rename-context",
  usage: "NAME NEW_NAME",
  summary: "Rename a context",
  run(call) {
    const { config } = call.session;
    const contexts = config.entries.context;
    const [name = "", newName = ""] = requireArgs(call, 2);
    const entry = contexts.get(name);
    const failure = `cannot rename the context ${quote(name)}`;
    if (entry === undefined) throw new Error(`${failure}, it's not in ${location}`);
    if (contexts.has(newName)) throw new Error(`${failure}, the context ${quote(newName)} already exists in ${location}`);
    contexts.set(newName, entry).delete(name);
    if (config.current === name) config.current = newName;
    call.print(`Context ${quote(name)} renamed to ${quote(newName)}.`);
  },
};

const deleteEntry = (kind: EntryKind): Subcommand => ({
  name: `config delete-${kind}`,
  usage: "NAME",
  summary: `Delete a ${kind}`,
  run(call) {
    const { config } = call.session;
    const [name = ""] = requireArgs(call, 1);
    if (!config.entries[kind].delete(name)) throw new Error(`cannot delete ${kind} ${name}, not in ${location}`);
    if (kind === "context" && name === config.current)
      call.warn('warning: this removed your active context, use "kubectl config use-context" to select a different one');
    call.print(`deleted ${kind} ${name} from ${location}`);
  },
});

export const configCommands: readonly Subcommand[] = [
  [view, currentContext, getContexts, getNames("cluster"), getNames("user"), useContext],
  [setContext, setCluster, setCredentials, setProperty("set"), setProperty("unset"), renameContext, ...entryKinds.map(deleteEntry)],
].flat();
