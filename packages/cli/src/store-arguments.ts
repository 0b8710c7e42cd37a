// Which of the store's commands ask a running member, and with what a lab's are asked. Pure.
import type { LabPaths } from "@lenj/lab/topology/config";

/** Whether these arguments of `lenj store` ask a cluster without saying which. */
export function needsEndpoints(args: readonly string[]): boolean {
  const words = args.filter((arg) => !arg.startsWith("-"));
  const asks = words[0] === "endpoint" || words[0] === "member" || (words[0] === "snapshot" && words[1] === "save");
  const isHelp = args.some((arg) => arg === "--help" || arg === "-h");
  return asks && words.length > 1 && !isHelp && !args.some((arg) => /^--endpoints(=|$)/.test(arg));
}

/** `servers`: URLs of the replicas that answer, inside the lab. A snapshot is asked of one of them. */
export function endpointArguments(args: readonly string[], servers: readonly string[], { pki }: LabPaths): string[] {
  const asked = args.includes("snapshot") ? servers.slice(0, 1) : servers;
  const given = (name: string): boolean => args.some((arg) => arg === name || arg.startsWith(`${name}=`));
  const access = { "--cacert": `${pki}/etcd/ca.crt`, "--cert": `${pki}/etcd/client.crt`, "--key": `${pki}/etcd/client.key` };
  return [`--endpoints=${asked.join(",")}`, ...Object.entries(access).flatMap(([name, file]) => (given(name) ? [] : [`${name}=${file}`]))];
}
