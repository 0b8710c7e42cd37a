import { encodeBase64 } from "@lenj/base/bytes";
import { baseName, resolvePath } from "@lenj/shell/files";
import { readFile } from "../api/manifests.js";
import { quote } from "../cli/errors.js";
import { cut, parsePairs } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import { generator } from "./generator.js";

const dataFlags = {
  "--from-literal=KEY=VALUE": "add a value; repeatable",
  "--from-file=[KEY=]PATH": "add a file, or the files of a directory; repeatable",
  "--from-env-file=PATH": "add the KEY=VALUE lines of a file",
};

export const configGenerators = [
  generator({
    name: "create namespace",
    aliases: ["ns"],
    summary: "Create a namespace",
    generate: (name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } }),
  }),
  generator({
    name: "create configmap",
    aliases: ["cm"],
    summary: "Create a ConfigMap from values or files",
    failure: "failed to create configmap:",
    flags: dataFlags,
    generate: (name, call) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: Object.fromEntries(readData(call)) }),
  }),
  generator({
    name: "create secret generic",
    summary: "Create a Secret from values or files",
    failure: "failed to create secret",
    flags: { ...dataFlags, "--type=TYPE": "type of the Secret (default Opaque)" },
    generate(name, call) {
      const data = Object.fromEntries([...readData(call)].map(([key, value]) => [key, encodeBase64(value)]));
      return { apiVersion: "v1", kind: "Secret", metadata: { name }, type: call.flags.text("type"), data };
    },
  }),
  generator({
    name: "create quota",
    aliases: ["resourcequota"],
    summary: "Create a ResourceQuota",
    failure: "failed to create quota:",
    flags: {
      "--hard=RESOURCE=QUANTITY,...": "limits, such as pods=10,requests.cpu=2",
      "--scopes=SCOPES": "count only objects in these scopes",
    },
    generate(name, { flags }) {
      const spec = { hard: parsePairs(flags.list("hard"), "resource limit"), scopes: flags.list("scopes") };
      return { apiVersion: "v1", kind: "ResourceQuota", metadata: { name }, spec };
    },
  }),
];

function readData({ flags, io }: Invocation): Map<string, string> {
  const data = new Map<string, string>();
  const add = (key: string, value: string): void => {
    if (data.has(key)) throw new Error(`cannot add key ${quote(key)}, another key by that name already exists`);
    data.set(key, value);
  };
  for (const source of flags.list("from-file")) {
    const [key, path] = cut(source, "=");
    const absolute = resolvePath(io.cwd, source);
    if (path !== undefined) add(key, readFile(io, path));
    else if (io.files.typeOf(absolute) !== "directory") add(baseName(source), readFile(io, source));
    else
      for (const name of io.files.list(absolute))
        if (io.files.typeOf(resolvePath(absolute, name)) === "file") add(name, readFile(io, `${source}/${name}`));
  }
  for (const literal of flags.all("from-literal")) {
    const [key, value] = cut(literal, "=");
    if (key === "" || value === undefined) throw new Error(`invalid literal source ${literal}, expected key=value`);
    add(key, value);
  }
  for (const line of flags.list("from-env-file").flatMap((path) => readFile(io, path).split(/\r?\n/))) {
    const [key, value] = cut(line.trimStart(), "=");
    if (key !== "" && !key.startsWith("#")) add(key, value ?? io.env[key] ?? "");
  }
  return data;
}
