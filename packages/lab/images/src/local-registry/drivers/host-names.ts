// The names under which clients reach a registry on this host's loopback.
import { readFileSync } from "node:fs";
import { attempt } from "@lenj/base";

const standardNames = /^(?:(?:[\w.-]+\.)?localhost|127\.0\.0\.1|host\.docker\.internal)$/;

/**
 * The port of a registry name such as "localhost:9500", if the name means this host. Further names come only from the hosts file: with DNS,
 * any web site could point its own name here.
 */
export function loopbackPortOf(host: string, hostsFile = "/etc/hosts"): string | undefined {
  const [, name, port] = /^([\w.-]+):(\d{1,5})$/.exec(host.toLowerCase()) ?? [];
  if (name === undefined || standardNames.test(name)) return port;
  const lines = attempt(() => readFileSync(hostsFile, "utf8"))?.matchAll(/^[ \t]*127\.0\.0\.1[ \t]([^#\n]*)/gm) ?? [];
  return [...lines].some(([, names = ""]) => names.toLowerCase().split(/\s+/).includes(name)) ? port : undefined;
}
