// TLS settings of a registry in <directory>/<host[:port]>/, as docker and containerd keep them:
// *.crt are CA certificates, and NAME.cert with NAME.key is a client certificate.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { RuntimeError } from "../../core/errors.js";

export interface RegistryCertificates {
  /** PEM. Trusted in addition to the host's CAs. */
  readonly ca: string | undefined;
  readonly client: { readonly cert: string; readonly key: string } | undefined;
}

/** Throws RuntimeError UNKNOWN if a file cannot be read, or if a client certificate has no key. */
export function readRegistryCertificates(host: string, certificatesDirectory: string | undefined): RegistryCertificates {
  const none = { ca: undefined, client: undefined };
  if (certificatesDirectory === undefined || certificatesDirectory === "") return none;
  const directory = join(certificatesDirectory, host);
  const read = (name: string): string => readFileSync(join(directory, name), "utf8");
  try {
    const names = readdirSync(directory).sort();
    const authorities = names.filter((name) => name.endsWith(".crt")).map(read);
    const client = names.find((name) => name.endsWith(".cert"));
    return {
      ca: authorities.length === 0 ? undefined : authorities.join("\n"),
      client: client === undefined ? undefined : { cert: read(client), key: read(client.replace(/\.cert$/, ".key")) },
    };
  } catch (error) {
    const { code, syscall, message } = error as NodeJS.ErrnoException;
    // docker skips a directory that it may not list, too: /etc/docker is often closed to ordinary users.
    if (syscall === "scandir" && (code === "ENOENT" || code === "EACCES" || code === "ENOTDIR")) return none;
    throw new RuntimeError("UNKNOWN", `failed to read the certificates of registry ${host}: ${message}`, { cause: error });
  }
}
