// IP addresses and CIDRs. Source: k8s.io/apimachinery pkg/util/validation/ip.go.
import { type FieldError, type FieldPath, invalid } from "@lenj/apimachinery";
import { type IPFamily, parseIP, parseIPRange } from "@lenj/base";
import { hasFeature } from "../features.js";

const octet = "(?:25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";
const ipv4Pattern = new RegExp(`^${octet}(?:\\.${octet}){3}$`);

function isIPv4(value: string): boolean {
  return ipv4Pattern.test(value);
}

export function isIPv6(value: string): boolean {
  return value.includes(":") && parseIP(value)?.family === "IPv6";
}

/** As RFC 5952 has it: lower case, no leading zeros, the longest run of zeros left out. `value` is a valid address. */
export function canonicalIP(value: string): string {
  return isIPv4(value) ? value : new URL(`http://[${value}]`).hostname.slice(1, -1);
}

/** Names that are addresses: one text for each address. Source: k8s.io/apimachinery pkg/util/validation IsValidIP. */
export function nameIsIP(name: string): string[] {
  if (!isIPv4(name) && !isIPv6(name))
    return [isLenientIP(name) ? "must not have leading 0s" : "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"];
  const canonical = canonicalIP(name);
  if (canonical.startsWith("::ffff:") && canonical.split(":").length === 5) return ["must not be an IPv4-mapped IPv6 address"];
  return canonical === name ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`];
}

/** Whether older parsers read it as an address: they took leading zeros too. */
export const isLenientIP = (value: string): boolean => standardIP(value) !== undefined;

/** The address that older parsers read in a text: leading zeros are decimal, and an IPv4-mapped address is IPv4. */
export function standardIP(value: string): string | undefined {
  const address = withoutLeadingZeros(value);
  if (isIPv6(address)) return unmapped(canonicalIP(address));
  return isIPv4(address) ? address : undefined;
}

/** The same for a CIDR, whose host bits they clear. */
export function standardCIDR(value: string): string | undefined {
  const lenient = isCIDR(value) ? value : withoutLeadingZeros(value);
  if (!isCIDR(lenient)) return undefined;
  const { text } = parseIPRange(lenient);
  const [address = "", bits] = text.split("/");
  return isMapped(address) ? `${standardIP(address)}/${Number(bits) - 96}` : text;
}

/** Of a valid address or CIDR. */
export const familyOf = (value: string): IPFamily => ((standardIP(value) ?? standardCIDR(value) ?? value).includes(":") ? "IPv6" : "IPv4");

const withoutLeadingZeros = (value: string): string => value.replace(/\b0+(?=[\da-f])/gi, "");
const isMapped = (value: string): boolean => isIPv6(value) && isIPv4(unmapped(canonicalIP(value)));

export function checkIP(value: string, path: FieldPath): FieldError[] {
  if (isIPv4(value) || (!hasFeature("StrictIPCIDRValidation") && isLenientIP(value))) return [];
  if (isIPv6(value)) return isMapped(value) ? [invalid(path, value, "must not be an IPv4-mapped IPv6 address")] : [];
  const why = isLenientIP(value) ? "must not have leading 0s" : "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)";
  return [invalid(path, value, why)];
}

/** A list of addresses or CIDRs has at most one of each family. */
export function checkDualStack(values: readonly string[], path: FieldPath, what: "IP" | "CIDR"): FieldError[] {
  const families = new Set(values.map(familyOf));
  return families.size === values.length ? [] : [invalid(path, values, `may specify no more than one ${what} for each IP family`)];
}

/** For a valid address or CIDR that is not in canonical form. */
export function addressWarnings(value: string | undefined, path: FieldPath): string[] {
  const standard = value === undefined ? undefined : (standardIP(value) ?? standardCIDR(value));
  if (value === undefined || standard === undefined || standard === value) return [];
  const [address = "", bits] = value.split("/");
  const [quoted, host] = [JSON.stringify(value), standardIP(address) ?? ""];
  const warnings: string[] = [];
  if (bits !== undefined && !standard.startsWith(`${host}/`)) {
    const single = `${host}/${standard.includes(":") ? 128 : 32}`;
    warnings.push(`${path}: CIDR value ${quoted} is ambiguous in this context (should be "${standard}" or "${single}"?)`);
  }
  if (isMapped(address) || !(bits === undefined ? isIPv6(value) : isCIDR(value))) {
    const verdict = hasFeature("nonStandardAddressesAreInvalid")
      ? "is invalid"
      : "will be considered invalid in a future Kubernetes release";
    warnings.push(`${path}: non-standard ${bits === undefined ? "IP address" : "CIDR value"} ${quoted} ${verdict}: use "${standard}"`);
  }
  if (warnings.length > 0) return warnings;
  return [
    `${path}: IPv6 ${bits === undefined ? "address" : "CIDR value"} ${quoted} should be in RFC 5952 canonical format ("${standard}")`,
  ];
}

/** Where a service's traffic may go: no address that means the machine or its own network. Source: pkg/apis/core/validation ValidateEndpointIP. */
export function checkEndpointIP(value: string, path: FieldPath): FieldError[] {
  const errors = checkIP(value, path);
  const address = standardIP(value);
  if (address === undefined) return [...errors, invalid(path, value, "must be a valid IP address")];
  const range = reservedRanges.find(([pattern]) => pattern.test(address));
  return range === undefined ? errors : [...errors, invalid(path, value, range[1].replace("%", value))];
}

const reservedRanges: readonly (readonly [RegExp, string])[] = [
  [/^(0\.0\.0\.0|::)$/, "may not be unspecified (%)"],
  [/^(127\.|::1$)/, "may not be in the loopback range (127.0.0.0/8, ::1/128)"],
  [/^(169\.254\.|fe[89ab][0-9a-f]:)/, "may not be in the link-local range (169.254.0.0/16, fe80::/10)"],
  [/^(224\.0\.0\.|ff[0-9a-f]2:)/, "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)"],
];

/** IPv4 in the form of IPv6 is IPv4. */
function unmapped(canonical: string): string {
  const [, high, low] = /^::ffff:([0-9a-f]+):([0-9a-f]+)$/.exec(canonical) ?? [];
  if (high === undefined || low === undefined) return canonical;
  return [high, low].flatMap((half) => [Number.parseInt(half, 16) >> 8, Number.parseInt(half, 16) & 0xff]).join(".");
}

export function isCIDR(value: string): boolean {
  const [address = "", bits, ...more] = value.split("/");
  if (bits === undefined || more.length > 0 || !/^(0|[1-9][0-9]{0,2})$/.test(bits)) return false;
  return (isIPv4(address) && Number(bits) <= 32) || (isIPv6(address) && Number(bits) <= 128);
}

export function checkCIDR(value: string, path: FieldPath): FieldError[] {
  return hasFeature("StrictIPCIDRValidation") || standardCIDR(value) === undefined ? checkStrictCIDR(value, path) : [];
}

/** For fields that never took the forms of older parsers. */
export function checkStrictCIDR(value: string, path: FieldPath): FieldError[] {
  const refuse = (why: string): FieldError[] => [invalid(path, value, why)];
  if (!isCIDR(value)) {
    const hasZeros = isCIDR(withoutLeadingZeros(value));
    return refuse(
      hasZeros ? "must not have leading 0s in IP or prefix length" : "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)",
    );
  }
  const [address = ""] = value.split("/");
  if (isMapped(address)) return refuse("must not have an IPv4-mapped IPv6 address");
  return parseIPRange(value).first === parseIP(address)?.value ? [] : refuse("must not have bits set beyond the prefix length");
}

/** An address with its prefix length, as an interface has it. */
export function checkInterfaceAddress(value: string, path: FieldPath): FieldError[] {
  const lenient = isCIDR(value) ? value : withoutLeadingZeros(value);
  if (!isCIDR(lenient)) return [invalid(path, value, "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)")];
  const [address = "", bits] = lenient.split("/");
  const canonical = `${standardIP(address)}/${Number(bits) - (isMapped(address) && Number(bits) > 32 ? 96 : 0)}`;
  return canonical === value ? [] : [invalid(path, value, `must be in canonical form (${JSON.stringify(canonical)})`)];
}

/** Whether `inner` is a part of `outer` and not all of it; undefined where one of them is no range. */
export function isStrictSubset(inner: string, outer: string): boolean | undefined {
  const [small, large] = [inner, outer].map(standardCIDR).map((text) => (text === undefined ? undefined : parseIPRange(text)));
  if (small === undefined || large === undefined) return undefined;
  return small.family === large.family && small.size < large.size && small.first >= large.first && small.first < large.first + large.size;
}
