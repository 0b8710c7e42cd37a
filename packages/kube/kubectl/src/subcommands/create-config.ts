import { cut } from "@lenj/base";
import { encodeBase64 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import { baseName, resolvePath } from "@lenj/shell/files";
import { readFile } from "../api/documents.js";
import { quote } from "../cli/errors.js";
import { parsePairs } from "../cli/flags.js";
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
    generate: (name, call) => secret(name, call.flags.text("type"), [...readData(call)]),
  }),
  generator({
    name: "create secret docker-registry",
    summary: "Create a Secret with registry credentials",
    failure: "failed to create secret",
    flags: {
      "--docker-server=HOST": "registry (default: Docker Hub)",
      "--docker-username=NAME": "user name",
      "--docker-password=PASSWORD": "password",
      "--docker-email=ADDRESS": "email address",
      "--from-file=[KEY=]PATH": "use an existing config.json instead",
    },
    generate: (name, call) => secret(name, "kubernetes.io/dockerconfigjson", [[".dockerconfigjson", readRegistryConfig(call)]]),
  }),
  generator({
    name: "create secret tls",
    summary: "Create a Secret from a certificate and its key",
    failure: "failed to create secret",
    flags: { "--cert=PATH": "certificate in PEM format", "--key=PATH": "private key in PEM format" },
    generate(name, { flags, io }) {
      if (!flags.has("cert") || !flags.has("key")) throw new Error("key and cert must be specified");
      const read = (flag: string, what: string, label: string): string => {
        const text = readFile(io, flags.require(flag));
        if (!text.includes(`${label}-----`)) throw new Error(`tls: failed to find any PEM data in ${what} input`);
        return text;
      };
      return secret(name, "kubernetes.io/tls", [
        ["tls.crt", read("cert", "certificate", "CERTIFICATE")],
        ["tls.key", read("key", "key", "PRIVATE KEY")],
      ]);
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

function secret(name: string, type: string | undefined, values: readonly [string, string][]): corev1.Secret {
  const data = Object.fromEntries(values.map(([key, value]) => [key, encodeBase64(value)]));
  return { apiVersion: "v1", kind: "Secret", metadata: { name }, type, data };
}

function readRegistryConfig({ flags, io }: Invocation): string {
  const file = flags.text("from-file");
  if (file !== undefined) return readFile(io, file.replace(/^\.dockerconfigjson=/, ""));
  const [username, password, email, server = "https://index.docker.io/v1/"] = ["username", "password", "email", "server"].map((name) =>
    flags.text(`docker-${name}`),
  );
  if (username === undefined || password === undefined)
    throw new Error("either --from-file or the combination of --docker-username, --docker-password and --docker-server is required");
  return JSON.stringify({ auths: { [server]: { username, password, email, auth: encodeBase64(`${username}:${password}`) } } });
}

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
