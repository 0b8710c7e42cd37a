// How long the kernel remembers a connection, and with it the endpoint that was picked.
import { writeFileSync } from "node:fs";
import type { Logger } from "@lenj/base";

const closeWaitFile = "/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait";

/**
 * By itself it forgets one that a side has closed after a minute of silence; an answer that takes longer never arrives. To be called when
 * there are rules: before, the kernel may not have the setting. 0 leaves it as it is.
 */
export function rememberHalfClosed(forMs: number, logger: Logger): void {
  if (forMs === 0) return;
  try {
    writeFileSync(closeWaitFile, String(Math.ceil(forMs / 1_000)));
  } catch (error) {
    logger.warn("Cannot set how long half-closed connections are remembered", { error });
  }
}
