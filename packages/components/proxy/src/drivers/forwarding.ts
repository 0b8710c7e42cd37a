// Pods reach nothing through a node whose kernel does not forward packets.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { Logger } from "@lenj/base";

const settings = ["/proc/sys/net/ipv4/ip_forward", "/proc/sys/net/ipv6/conf/all/forwarding"];
const isOn = (file: string): boolean => existsSync(file) && readFileSync(file, "utf8").trim() === "1";

/** Returns a function that turns on again what is on now. Whoever set up the network namespace decides whether it forwards at all. */
export function keepForwarding(logger: Logger): () => void {
  const kept = settings.filter(isOn);
  return () => {
    for (const file of kept.filter((file) => !isOn(file))) {
      logger.warn("Another program has turned IP forwarding off, turning it on again", { file });
      try {
        writeFileSync(file, "1");
      } catch (error) {
        logger.error("Cannot turn IP forwarding on", { file, error });
      }
    }
  };
}
