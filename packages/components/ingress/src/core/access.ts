// Who may use a route. Pure.
import { type IPRange, parseIP, pathSegments } from "@lenj/base";

export interface BasicAuth {
  readonly realm: string;
  /** Password hashes in htpasswd format, by user name. */
  readonly users: ReadonlyMap<string, string>;
}

export interface Access {
  /** Why nobody may: the route has a restriction that cannot be enforced. */
  readonly closedBecause?: string | undefined;
  /** Undefined: every address that is not denied. */
  readonly allowed?: readonly IPRange[] | undefined;
  readonly denied?: readonly IPRange[] | undefined;
  readonly basicAuth?: BasicAuth | undefined;
}

export function isInRanges(address: string, ranges: readonly IPRange[]): boolean {
  const ip = parseIP(address.replace(/^::ffff:(?=\d+\.)/, ""));
  return ranges.some(({ family, first, size }) => family === ip?.family && ip.value >= first && ip.value < first + size);
}

export const isAddressAllowed = ({ allowed, denied = [] }: Access, address: string): boolean =>
  !isInRanges(address, denied) && (allowed === undefined || isInRanges(address, allowed));

/** The user and password of an Authorization header. Source: RFC 7617. */
export function parseCredentials(header: string | undefined): { readonly user: string; readonly password: Buffer } | undefined {
  const decoded = Buffer.from(/^basic +(\S+)$/i.exec(header ?? "")?.[1] ?? "", "base64");
  const colon = decoded.indexOf(":");
  return colon < 0 ? undefined : { user: decoded.toString("utf8", 0, colon), password: decoded.subarray(colon + 1) };
}

export const isSupportedHash = (hash: string): boolean => /^(\$(apr1|1|2[aby])\$|\{(SHA|PLAIN)\})/.test(hash);

/** The path as a backend may read it: decoded, without dot segments and repeated slashes. */
export function normalizePath(path: string): string {
  const decoded = path
    .replace(/#.*/s, "")
    .replace(/%([0-7][0-9a-f])/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
  const segments = pathSegments(decoded);
  return `/${segments.join("/")}${segments.length > 0 && /\/\.{0,2}$/.test(decoded) ? "/" : ""}`;
}
