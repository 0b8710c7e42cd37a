// The hosts.toml of a registry. Pure.
//
// Source: containerd's docs/hosts.md.
import { isJSONObject } from "@lenj/apimachinery";
import { parse } from "smol-toml";

export interface ConfiguredHost {
  /** The URL below which the paths of the registry API begin, such as "http://kind-registry:5000/v2". */
  readonly root: string;
  /** It may be asked what a tag stands for. */
  readonly resolves: boolean;
  readonly skipsVerify: boolean;
  /** Paths of CA certificates. */
  readonly authorities: readonly string[];
}

export interface RegistryHosts {
  /** In the order in which they are tried. */
  readonly mirrors: readonly ConfiguredHost[];
  /** The last resort. Undefined: the registry itself. */
  readonly server: ConfiguredHost | undefined;
}

/** Throws Error. `directory` has the file, and relative paths start there. */
export function parseRegistryHosts(text: string, directory: string): RegistryHosts {
  const { server, host = {}, ...settings } = parse(text);
  if (!isJSONObject(host)) throw new Error("host must be a table");
  const convert = (address: string, given: unknown): ConfiguredHost[] => {
    if (!isJSONObject(given)) throw new Error(`host."${address}" must be a table`);
    const { capabilities = ["pull", "resolve"], ca = [], skip_verify, override_path } = given;
    const unsupported = ["client", "header"].find((key) => key in given);
    if (unsupported !== undefined) throw new Error(`Lenj does not support the key ${unsupported}`);
    const url = new URL(address.startsWith("http") && address.includes("://") ? address : `https://${address}`);
    const path = url.pathname.replace(/\/+$/, "");
    const can = (what: string): boolean => [capabilities].flat().includes(what);
    const authorities = [ca].flat().map((file) => (String(file).startsWith("/") ? String(file) : `${directory}/${file}`));
    const root = `${url.origin}${path}${override_path === true || path.endsWith("/v2") ? "" : "/v2"}`;
    return can("pull") || can("resolve") ? [{ root, resolves: can("resolve"), skipsVerify: skip_verify === true, authorities }] : [];
  };
  return {
    mirrors: Object.entries(host).flatMap(([address, given]) => convert(address, given)),
    server: server ? convert(String(server), settings)[0] : undefined,
  };
}
