// Who may talk to the dashboard: only a browser that was given its address, and only from its own page. Pure.
//
// A1. Nothing is answered under a name that is not this machine's own: a foreign page cannot point its name here.
// A2. A WebSocket needs an Origin that is the dashboard's own.
// A3. Browsers send a cookie to every port of its host, so also to a pod behind an Ingress. The WebSocket gives an administrator's
//     access, and therefore needs the token itself, which cannot be derived from the cookie.
import { createHash, timingSafeEqual } from "node:crypto";

export interface AccessFacts {
  readonly isUpgrade?: boolean;
  readonly host: string | undefined;
  readonly origin: string | undefined;
  readonly cookie: string | undefined;
  /** From the address. */
  readonly token: string | null;
  readonly port: number;
}

export type Access = "allowed" | "enters" | { readonly code: 401 | 403; readonly reason: string };

export const cookieName = (port: number): string => `lenj-dashboard-${port}`;
export const cookieValue = (secret: string): string => digest(secret).toString("base64url");

/** "enters": the address has the token; the browser gets a cookie for what follows. */
export function decideAccess({ isUpgrade = false, host, origin, cookie, token, port }: AccessFacts, secret: string): Access {
  const own = [`127.0.0.1:${port}`, `localhost:${port}`];
  if (host === undefined || !own.includes(host)) return { code: 403, reason: "The dashboard is served only at 127.0.0.1" };
  if (origin === undefined ? isUpgrade : origin !== `http://${host}`)
    return { code: 403, reason: "Only the dashboard's own page may do that" };
  const hasToken = token !== null && isSame(token, secret);
  if (!isUpgrade && hasToken) return "enters";
  const given = (cookie ?? "")
    .split(/; */)
    .find((part) => part.startsWith(`${cookieName(port)}=`))
    ?.slice(cookieName(port).length + 1);
  const hasCookie = given !== undefined && isSame(given, cookieValue(secret));
  if (isUpgrade ? hasToken : hasCookie) return "allowed";
  return { code: 401, reason: "Open the address that `lenj dashboard` printed: it has the token" };
}

const isSame = (a: string, b: string): boolean => timingSafeEqual(digest(a), digest(b));
const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
