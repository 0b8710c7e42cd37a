// The settings of CoreDNS' forward plugin, and where its servers are. Pure.
//
// Source: https://coredns.io/plugins/forward/
import type { ClusterView } from "../cluster-names.js";
import type { Transport } from "../respond.js";
import { CorefileError, type Directive, normalizeName, parseAddress, type Refuse } from "./syntax.js";

export interface Upstream {
  readonly address: string;
  readonly port: number;
}

/** Stands for the servers of --forward. */
export const resolvConf = "/etc/resolv.conf";

export interface Forward {
  readonly zone: string;
  readonly except: readonly string[];
  readonly servers: readonly (Upstream | typeof resolvConf)[];
  readonly isTCPOnly: boolean;
}

/** They tune how the servers are reached. Trying them in order is one outcome of the policy random. */
const harmlessOptions = /^((max_concurrent|max_fails|expire|health_check) .+|prefer_udp|policy (sequential|random))$/;

/** Throws CorefileError. Undefined if none of its servers is supported. */
export function parseForward(directive: Directive, refuse: Refuse): Forward | undefined {
  const [, zone, ...targets] = directive.words;
  if (zone === undefined || targets.length === 0) throw new CorefileError(directive.line, "expected forward ZONE SERVER...");
  const servers = targets.flatMap((target): Forward["servers"] => {
    if (target === resolvConf) return [resolvConf];
    const text = target.replace(/^dns:\/\//, "");
    const [, bracketed, plain, port = "53"] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(text) ?? [];
    const address = parseAddress(bracketed ?? plain ?? text);
    if (address !== undefined && Number(port) >= 1 && Number(port) <= 65_535) return [{ address, port: Number(port) }];
    refuse(directive, `the server ${target} is not supported: use an IP address with an optional port, or ${resolvConf}`);
    return [];
  });
  const forward = { zone: normalizeName(zone), servers, except: [] as string[], isTCPOnly: false };
  for (const option of directive.block ?? []) {
    const [first, ...rest] = option.words;
    if (first === "except") forward.except.push(...rest.map(normalizeName));
    else if (first === "force_tcp") forward.isTCPOnly = true;
    else if (!harmlessOptions.test(option.words.join(" "))) refuse(option);
  }
  return servers.length === 0 ? undefined : forward;
}

/** The DNS server's host has no Service rules, so a cluster IP is replaced by the Service's ready endpoints. */
export function locateServer(server: Upstream, transport: Transport, view: ClusterView): Upstream[] {
  const service = view.serviceByClusterIP(server.address);
  if (service === undefined) return [server];
  const wanted = service.spec?.ports?.find(({ port, protocol = "TCP" }) => port === server.port && protocol === transport.toUpperCase());
  if (wanted === undefined) return [];
  return view.slices(service.metadata?.namespace ?? "", service.metadata?.name ?? "").flatMap(({ ports, endpoints }) => {
    const port = ports?.find(({ name }) => (name ?? "") === (wanted.name ?? ""))?.port;
    const addresses = (endpoints ?? []).flatMap((endpoint) =>
      endpoint.conditions?.ready === false ? [] : (endpoint.addresses?.[0] ?? []),
    );
    return typeof port === "number" ? addresses.map((address) => ({ address, port })) : [];
  });
}
