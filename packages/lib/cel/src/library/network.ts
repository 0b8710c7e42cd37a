// IP addresses, ranges of them, and URLs.

import { formatIP, type IPAddress, parseZonedIP, quote } from "@lenj/base";
import { CelError, noSuchOverload, succeeds } from "../errors.js";
import { global, member, type Overload } from "../overload.js";
import { cidrType, ipType, urlType } from "../types.js";
import { ArrayList, CelObject, LiteralMap, type MapValue, type Value } from "../values.js";
import { parseRequestURL, parseURL, type RequestURL } from "./request-url.js";

const formatAddress = ({ value, family }: IPAddress): string => formatIP(value, family);
const isMappedIPv4 = ({ bits, value }: IPAddress): boolean => bits === 128 && value >> 32n === 0xffffn;

class IPValue extends CelObject {
  readonly type = ipType;
  constructor(readonly address: IPAddress) {
    super();
  }
  override get size(): number {
    return this.address.bits / 8;
  }
  equals(other: Value): boolean {
    return other instanceof IPValue && other.address.bits === this.address.bits && other.address.value === this.address.value;
  }
}

class CIDRValue extends CelObject {
  readonly type = cidrType;
  constructor(
    readonly address: IPAddress,
    readonly prefixLength: number,
  ) {
    super();
  }
  override get size(): number {
    return Math.ceil(this.prefixLength / 8);
  }
  equals(other: Value): boolean {
    return (
      other instanceof CIDRValue && other.prefixLength === this.prefixLength && new IPValue(this.address).equals(new IPValue(other.address))
    );
  }
  contains({ bits, value }: IPAddress): boolean {
    const rest = BigInt(this.address.bits - this.prefixLength);
    return bits === this.address.bits && value >> rest === this.address.value >> rest;
  }
}

class URLValue extends CelObject {
  readonly type = urlType;
  constructor(readonly url: RequestURL) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof URLValue && other.url.text === this.url.text;
  }
}

function ipOf(text: string): IPValue {
  let address: IPAddress & { zone: string };
  try {
    address = parseZonedIP(text);
  } catch (error) {
    throw new CelError(`IP Address ${quote(text)} parse error during conversion from string: ${(error as Error).message}`);
  }
  if (address.zone !== "") throw new CelError(`IP address ${quote(text)} with zone value is not allowed`);
  if (isMappedIPv4(address)) throw new CelError(`IPv4-mapped IPv6 address ${quote(text)} is not allowed`);
  return new IPValue(address);
}

function cidrOf(text: string): CIDRValue {
  const head = "network address parse error during conversion from string: ";
  const fail = (why: string): never => {
    throw new CelError(`${head}${head}netip.ParsePrefix(${quote(text)}): ${why}`);
  };
  const slash = text.lastIndexOf("/");
  if (slash < 0) fail("no '/'");
  let address: IPAddress & { zone: string };
  try {
    address = parseZonedIP(text.slice(0, slash));
  } catch (error) {
    return fail((error as Error).message);
  }
  if (address.zone !== "") fail("IPv6 zones cannot be present in a prefix");
  const length = text.slice(slash + 1);
  if (!/^(0|[1-9]\d*)$/.test(length)) fail(`bad bits after slash: ${quote(length)}`);
  if (Number(length) > address.bits) fail("prefix length out of range");
  if (isMappedIPv4(address)) throw new CelError(`${head}IPv4-mapped IPv6 address ${quote(text)} is not allowed`);
  return new CIDRValue(address, Number(length));
}

function urlOf(text: string): URLValue {
  const url = parseURL(text);
  if (typeof url === "string") throw new CelError(`URL parse error during conversion from string: ${url}`);
  return new URLValue(url);
}

const masked = ({ address, prefixLength }: CIDRValue): CIDRValue => {
  const rest = BigInt(address.bits - prefixLength);
  return new CIDRValue({ ...address, value: (address.value >> rest) << rest }, prefixLength);
};

const isInRange = ({ address }: IPValue, ipv4: string, ipv6: string): boolean =>
  cidrOf(address.bits === 32 ? ipv4 : ipv6).contains(address);
const isUnspecified = ({ address }: IPValue): boolean => address.value === 0n;
const isLoopback = (ip: IPValue): boolean => isInRange(ip, "127.0.0.0/8", "::1/128");
const isLinkLocalUnicast = (ip: IPValue): boolean => isInRange(ip, "169.254.0.0/16", "fe80::/10");
const isMulticast = (ip: IPValue): boolean => isInRange(ip, "224.0.0.0/4", "ff00::/8");
const isLinkLocalMulticast = (ip: IPValue): boolean =>
  ip.address.bits === 32 ? cidrOf("224.0.0.0/24").contains(ip.address) : ((ip.address.value >> 112n) & 0xff0fn) === 0xff02n;
const isBroadcast = ({ address }: IPValue): boolean => address.bits === 32 && address.value === 0xffffffffn;
const isGlobalUnicast = (ip: IPValue): boolean =>
  !(isUnspecified(ip) || isLoopback(ip) || isMulticast(ip) || isLinkLocalUnicast(ip) || isBroadcast(ip));

const containsCIDR = (range: CIDRValue, other: CIDRValue): boolean =>
  range.prefixLength <= other.prefixLength && range.contains(other.address);

function queryOf({ url }: URLValue): MapValue {
  const values = new Map<string, string[]>();
  for (const [name, value] of url.query) values.set(name, [...(values.get(name) ?? []), value]);
  const map = new LiteralMap();
  for (const [name, list] of values) map.add(name, new ArrayList(list));
  return map;
}

export const networkFunctions: readonly Overload[] = [
  global("ip", "string_to_ip", "string -> IP", ipOf),
  member("ip", "cidr_ip", "CIDR -> IP", ({ address }: CIDRValue) => new IPValue(address)),
  member("family", "ip_family", "IP -> int", ({ address }: IPValue) => (address.bits === 32 ? 4n : 6n)),
  global("ip.isCanonical", "ip_is_canonical", "string -> bool", (text: string) => formatAddress(ipOf(text).address) === text),
  member("isUnspecified", "ip_is_unspecified", "IP -> bool", isUnspecified),
  member("isLoopback", "ip_is_loopback", "IP -> bool", isLoopback),
  member("isLinkLocalMulticast", "ip_is_link_local_multicast", "IP -> bool", isLinkLocalMulticast),
  member("isLinkLocalUnicast", "ip_is_link_local_unicast", "IP -> bool", isLinkLocalUnicast),
  member("isGlobalUnicast", "ip_is_global_unicast", "IP -> bool", isGlobalUnicast),
  global("isIP", "is_ip", "string -> bool", (text: string) => succeeds(() => ipOf(text))),
  global("string", "ip_to_string", "IP -> string", ({ address }: IPValue) => formatAddress(address)),
  global("cidr", "string_to_cidr", "string -> CIDR", cidrOf),
  member("containsIP", "cidr_contains_ip_string", "CIDR, string -> bool", (range: CIDRValue, text: string) => {
    if (!succeeds(() => ipOf(text))) throw noSuchOverload();
    return range.contains(ipOf(text).address);
  }),
  member("containsIP", "cidr_contains_ip_ip", "CIDR, IP -> bool", (range: CIDRValue, ip: IPValue) => range.contains(ip.address)),
  member("containsCIDR", "cidr_contains_cidr_string", "CIDR, string -> bool", (range: CIDRValue, text: string) =>
    containsCIDR(range, cidrOf(text)),
  ),
  member("containsCIDR", "cidr_contains_cidr", "CIDR, CIDR -> bool", containsCIDR),
  member("prefixLength", "cidr_prefix_length", "CIDR -> int", ({ prefixLength }: CIDRValue) => BigInt(prefixLength)),
  member("masked", "cidr_masked", "CIDR -> CIDR", masked),
  global("isCIDR", "is_cidr", "string -> bool", (text: string) => succeeds(() => cidrOf(text))),
  global(
    "string",
    "cidr_to_string",
    "CIDR -> string",
    ({ address, prefixLength }: CIDRValue) => `${formatAddress(address)}/${prefixLength}`,
  ),
  global("url", "string_to_url", "string -> URL", urlOf),
  member("getScheme", "url_get_scheme", "URL -> string", ({ url }: URLValue) => url.scheme),
  member("getHost", "url_get_host", "URL -> string", ({ url }: URLValue) => url.host),
  member("getHostname", "url_get_hostname", "URL -> string", ({ url }: URLValue) => url.hostname),
  member("getPort", "url_get_port", "URL -> string", ({ url }: URLValue) => url.port),
  member("getEscapedPath", "url_get_escaped_path", "URL -> string", ({ url }: URLValue) => url.path),
  member("getQuery", "url_get_query", "URL -> map(string, list(string))", queryOf),
  global("isURL", "is_url_string", "string -> bool", (text: string) => typeof parseRequestURL(text) !== "string"),
];
