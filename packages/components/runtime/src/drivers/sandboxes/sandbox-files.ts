// The files that all containers of a pod see unless the pod brings its own: hostname, hosts, resolv.conf.
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import type { DNSConfig, Mount } from "@lenj/proto/cri";

/** Container path and node path of each. Kubelets bring hosts of their own, so those are written when a container lacks them. */
export function provideSandboxFiles(directory: string, mounts: readonly Mount[]): { containerPath: string; source: string }[] {
  const hosts = `${directory}/hosts`;
  if (!mounts.some((mount) => mount.containerPath === "/etc/hosts") && !existsSync(hosts))
    copyOr("/etc/hosts", hosts, "127.0.0.1\tlocalhost\n::1\tlocalhost\n");
  return ["hostname", "hosts", "resolv.conf"].map((name) => ({ containerPath: `/etc/${name}`, source: `${directory}/${name}` }));
}

export function readHostname(directory: string): string {
  return readFileSync(`${directory}/hostname`, "utf8").trim();
}

export function writeSandboxFiles(directory: string, options: { hostname: string; dns: DNSConfig | undefined }): void {
  const write = (name: string, text: string): void => writeFileSync(`${directory}/${name}`, text, { mode: 0o644 });
  write("hostname", `${options.hostname}\n`);
  const dns = options.dns === undefined ? "" : formatResolvConf(options.dns);
  if (dns === "") copyOr("/etc/resolv.conf", `${directory}/resolv.conf`, "");
  else write("resolv.conf", dns);
}

/** Text of a resolv.conf. Upstream: containerd's parseDNSOptions. */
export function formatResolvConf(dns: DNSConfig): string {
  const lines: string[] = [];
  if (dns.searches.length > 0) lines.push(`search ${dns.searches.join(" ")}`);
  lines.push(...dns.servers.map((server) => `nameserver ${server}`));
  if (dns.options.length > 0) lines.push(`options ${dns.options.join(" ")}`);
  return lines.length === 0 ? "" : `${lines.join("\n")}\n`;
}

function copyOr(source: string, target: string, fallback: string): void {
  if (existsSync(source)) copyFileSync(source, target);
  else writeFileSync(target, fallback, { mode: 0o644 });
}
