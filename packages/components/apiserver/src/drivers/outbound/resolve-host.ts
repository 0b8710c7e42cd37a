import { lookup } from "node:dns/promises";
import { isIP } from "node:net";

/** All addresses of a host; itself where it is one. Rejects where there is none. */
export async function resolveHost(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [host];
  return (await lookup(host, { all: true })).map(({ address }) => address);
}
