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

/** Lets a connection to a node port of 127.0.0.1 leave for its endpoint, as kube-proxy's default mode does. The Service rules must be there. */
export function routeLoopback(logger: Logger): void {
  try {
    writeFileSync("/proc/sys/net/ipv4/conf/all/route_localnet", "1");
  } catch (error) {
    logger.warn("Cannot serve node ports on 127.0.0.1", { error });
  }
}
