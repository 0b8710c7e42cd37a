import { isIP } from "node:net";
import { attempt, parseIPRange } from "@lenj/base";
import { type FlagValues, parseBindAddress, stringFlag } from "@lenj/component-base";

export const ingressFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig for the api-server"),
  "bind-address": stringFlag("Address to listen on, at ports 80 and 443 and those of Gateways", "0.0.0.0"),
  "publish-address": stringFlag("Address of the proxy that is published in the status of Ingresses and Gateways"),
  "gateway-address-range": stringFlag(
    "CIDR range that this host can listen on, from which each Gateway gets an address; empty: Gateways share --publish-address",
  ),
  "forwarded-ports": stringFlag("External ports that forward to ports 80 and 443, such as 9080,9443; used in redirects to HTTPS"),
  "dns-servers": stringFlag("Addresses of the DNS servers for ExternalName Services, separated by commas; empty: the host's resolver"),
  "source-addresses": stringFlag("Source addresses of connections to backends, one for each IP family, separated by commas; empty: any"),
  "healthz-bind-address": stringFlag("Address and port of the health and metrics server; empty for none", "0.0.0.0:10254"),
} as const;

export type IngressOptions = FlagValues<typeof ingressFlags>;

export function validateIngressOptions(options: IngressOptions): string[] {
  const problems: string[] = [];
  if (options.kubeconfig === "") problems.push("--kubeconfig is required");
  if (options.publishAddress === "") problems.push("--publish-address is required");
  for (const [flag, value] of Object.entries({ "source-addresses": options.sourceAddresses, "dns-servers": options.dnsServers })) {
    if (!listOf(value).every((address) => isIP(address) !== 0))
      problems.push(`--${flag} must be IP addresses separated by commas, got ${JSON.stringify(value)}`);
  }
  if (!/^(\d{1,5},\d{1,5})?$/.test(options.forwardedPorts))
    problems.push(`--forwarded-ports must be two ports separated by a comma, got ${JSON.stringify(options.forwardedPorts)}`);
  if (options.gatewayAddressRange !== "") {
    if (!isRange(options.gatewayAddressRange))
      problems.push(`--gateway-address-range must be a CIDR range, got ${JSON.stringify(options.gatewayAddressRange)}`);
    if (["0.0.0.0", "::"].includes(options.bindAddress))
      problems.push("--gateway-address-range needs a --bind-address that is one address");
  }
  if (options.healthzBindAddress !== "" && parseBindAddress(options.healthzBindAddress) === undefined)
    problems.push(`--healthz-bind-address must be an address and a port, got ${JSON.stringify(options.healthzBindAddress)}`);
  return problems;
}

const isRange = (text: string): boolean => attempt(() => parseIPRange(text)) !== undefined;

export const listOf = (text: string): string[] => (text === "" ? [] : text.split(","));
