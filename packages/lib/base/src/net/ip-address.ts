// Addresses and CIDR ranges as numbers.
import { attempt } from "../errors.js";

export type IPFamily = "IPv4" | "IPv6";

export interface IPAddress {
  readonly family: IPFamily;
  readonly bits: 32 | 128;
  readonly value: bigint;
}

export interface ZonedIPAddress extends IPAddress {
  /** The "eth0" of "fe80::1%eth0", or empty. */
  readonly zone: string;
}

export interface IPRange {
  readonly family: IPFamily;
  /** As given, with host bits cleared: "10.96.0.0/16". */
  readonly text: string;
  readonly first: bigint;
  /** Number of addresses, the first and last included. */
  readonly size: bigint;
}

/** Throws Error for texts that are no CIDR. */
export function parseIPRange(text: string): IPRange {
  const match = /^([^/]+)\/(\d{1,3})$/.exec(text.trim());
  const address = match === null ? undefined : parseIP(match[1] as string);
  const prefixLength = Number(match?.[2]);
  if (address === undefined || prefixLength > address.bits) throw new Error(`invalid CIDR address: ${text}`);
  const hostBits = BigInt(address.bits - prefixLength);
  const first = (address.value >> hostBits) << hostBits;
  return { family: address.family, text: `${formatIP(first, address.family)}/${prefixLength}`, first, size: 1n << hostBits };
}

/** Undefined for a text that is not an IP address, or that has a zone. */
export function parseIP(text: string): IPAddress | undefined {
  try {
    const { zone, ...address } = parseZonedIP(text);
    return zone === "" ? address : undefined;
  } catch {
    return undefined;
  }
}

/** False if either text is invalid, or if their families differ. */
export function isInRange(ip: string, cidr: string): boolean {
  const [address, range] = [parseIP(ip), attempt(() => parseIPRange(cidr))];
  if (address === undefined || address.family !== range?.family) return false;
  return address.value >= range.first && address.value < range.first + range.size;
}

/** Parses as Go's netip.ParseAddr does, and throws Error with its messages: 'ParseAddr("x"): unable to parse IP'. */
export function parseZonedIP(text: string): ZonedIPAddress {
  const fail: Fail = (why, at = "") => {
    throw new Error(`ParseAddr(${JSON.stringify(text)}): ${why}${at === "" ? "" : ` (at ${JSON.stringify(at)})`}`);
  };
  const first = /[.:%]/.exec(text)?.[0];
  if (first === ".") return { family: "IPv4", bits: 32, value: parseIPv4(text, fail), zone: "" };
  if (first === "%") return fail("missing IPv6 address");
  return first === undefined ? fail("unable to parse IP") : parseIPv6(text, fail);
}

type Fail = (why: string, at?: string) => never;

function parseIPv4(text: string, fail: Fail): bigint {
  const unexpected = /[^0-9.]/.exec(text);
  const fields = text.slice(0, unexpected?.index).split(".");
  let at = 0;
  for (const [i, field] of fields.entries()) {
    if (field.length > 1 && field.startsWith("0")) fail("IPv4 field has octet with leading zero");
    if (Number(field) > 255) fail("IPv4 field has value >255");
    at += field.length;
    const isCut = i === fields.length - 1 && unexpected !== null;
    if (field === "" && !isCut)
      fail("IPv4 field must have at least one digit", text.slice(i === 0 || i === fields.length - 1 ? Math.max(at - 1, 0) : at));
    if (i === 4) fail("IPv4 address too long");
    at++;
  }
  if (unexpected !== null) fail("unexpected character", text.slice(unexpected.index));
  if (fields.length < 4) fail("IPv4 address too short");
  return fields.reduce((value, field) => (value << 8n) | BigInt(field), 0n);
}

function parseIPv6(whole: string, fail: Fail): ZonedIPAddress {
  const [text = "", zone] = whole.split(/%(.*)/s);
  if (zone === "") fail("zone must be a non-empty string");
  const groups: bigint[] = [];
  let gap = text.startsWith("::") ? 0 : -1;
  let rest = gap === 0 ? text.slice(2) : text;
  while (rest !== "" && groups.length < 8) {
    const digits = /^[0-9a-fA-F]*/.exec(rest)?.[0] ?? "";
    if (digits.length > 4) fail("each group must have 4 or less digits", rest);
    if (digits === "") fail("each colon-separated field must have at least one digit", rest);
    if (rest[digits.length] === ".") {
      if (gap < 0 && groups.length !== 6) fail("embedded IPv4 address must replace the final 2 fields of the address", rest);
      if (groups.length > 6) fail("too many hex fields to fit an embedded IPv4 at the end of the address", rest);
      const value = parseIPv4(rest, fail);
      groups.push(value >> 16n, value & 0xffffn);
      rest = "";
      break;
    }
    groups.push(BigInt(`0x${digits}`));
    rest = rest.slice(digits.length);
    if (rest === "") break;
    if (!rest.startsWith(":")) fail("unexpected character, want colon", rest);
    if (rest.length === 1) fail("colon must be followed by more characters", rest);
    rest = rest.slice(1);
    if (!rest.startsWith(":")) continue;
    if (gap >= 0) fail("multiple :: in address", rest);
    gap = groups.length;
    rest = rest.slice(1);
  }
  if (rest !== "") fail("trailing garbage after address", rest);
  if (groups.length < 8 && gap < 0) fail("address string too short");
  if (groups.length === 8 && gap >= 0) fail("the :: must expand to at least one field of zeros");
  if (gap >= 0) groups.splice(gap, 0, ...new Array<bigint>(8 - groups.length).fill(0n));
  return { family: "IPv6", bits: 128, value: groups.reduce((value, group) => (value << 16n) | group, 0n), zone: zone ?? "" };
}

/** The canonical text (RFC 5952 for IPv6). */
export function formatIP(value: bigint, family: IPFamily): string {
  if (family === "IPv4") return [24n, 16n, 8n, 0n].map((shift) => ((value >> shift) & 0xffn).toString()).join(".");
  const groups = Array.from({ length: 8 }, (_, position) => (value >> BigInt(112 - position * 16)) & 0xffffn).map((group) =>
    group.toString(16),
  );
  let best = { start: -1, length: 1 };
  for (let start = 0; start < 8; start += 1) {
    let length = 0;
    while (start + length < 8 && groups[start + length] === "0") length += 1;
    if (length > best.length) best = { start, length };
  }
  if (best.start < 0) return groups.join(":");
  return `${groups.slice(0, best.start).join(":")}::${groups.slice(best.start + best.length).join(":")}`;
}
