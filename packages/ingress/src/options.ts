import { isIP } from "node:net";
import { type FlagValues, stringFlag } from "@lenj/component-base";

export const ingressFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig for the api-server"),
  "bind-address": stringFlag("Address to listen on, at ports 80 and 443 and those of Gateways", "0.0.0.0"),
  "publish-address": stringFlag("Address at which clients reach it; shown in the status of Ingresses and Gateways"),
  "source-addresses": stringFlag("Source addresses of connections to backends, one for each IP family, separated by commas; empty: any"),
  "healthz-bind-address": stringFlag("Address and port of the health and metrics server; empty for none", "0.0.0.0:10254"),
} as const;

export type IngressOptions = FlagValues<typeof ingressFlags>;

export function validateIngressOptions(options: IngressOptions): string[] {
  const problems: string[] = [];
  if (options.kubeconfig === "") problems.push("--kubeconfig is required");
  if (options.publishAddress === "") problems.push("--publish-address is required");
  if (!listOf(options.sourceAddresses).every((address) => isIP(address) !== 0))
    problems.push(`--source-addresses must be IP addresses separated by commas, got ${JSON.stringify(options.sourceAddresses)}`);
  if (options.healthzBindAddress !== "" && parseBindAddress(options.healthzBindAddress) === undefined)
    problems.push(`--healthz-bind-address must be an address and a port, got ${JSON.stringify(options.healthzBindAddress)}`);
  return problems;
}

export const listOf = (text: string): string[] => (text === "" ? [] : text.split(","));

/** "127.0.0.1:10254" → its parts; undefined when it is not of that form. */
export function parseBindAddress(text: string): { address: string; port: number } | undefined {
  const match = /^([^:]*):(\d{1,5})$/.exec(text);
  if (match === null || Number(match[2]) > 65_535) return undefined;
  return { address: match[1] || "0.0.0.0", port: Number(match[2]) };
}
