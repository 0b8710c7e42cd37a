// Which store commands need a running member, and the flags that connect them to a lab's replicas. Pure.
import type { LabPaths } from "@lenj/lab";

/** Whether these arguments of `lenj store` need a running cluster but name none. */
export function needsEndpoints(args: readonly string[]): boolean {
  const words = args.filter((arg) => !arg.startsWith("-"));
  const isOnline = words[0] === "endpoint" || words[0] === "member" || (words[0] === "snapshot" && words[1] === "save");
  const isHelp = args.some((arg) => arg === "--help" || arg === "-h");
  return isOnline && words.length > 1 && !isHelp && !args.some((arg) => /^--endpoints(=|$)/.test(arg));
}

/** `servers` are the URLs of the healthy replicas. A snapshot is taken from only one of them. */
export function endpointArguments(args: readonly string[], servers: readonly string[], { pki }: LabPaths): string[] {
  const endpoints = args.includes("snapshot") ? servers.slice(0, 1) : servers;
  const given = (name: string): boolean => args.some((arg) => arg === name || arg.startsWith(`${name}=`));
  const access = { "--cacert": `${pki}/etcd/ca.crt`, "--cert": `${pki}/etcd/client.crt`, "--key": `${pki}/etcd/client.key` };
  return [
    `--endpoints=${endpoints.join(",")}`,
    ...Object.entries(access).flatMap(([name, file]) => (given(name) ? [] : [`${name}=${file}`])),
  ];
}
