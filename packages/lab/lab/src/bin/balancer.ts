// The process in front of a lab's api-servers where there are several.
import { readFileSync } from "node:fs";
import { listFlag, runComponent, stringFlag } from "@lenj/component-base";
import { Balancer } from "../balancer/drivers/balancer.js";

void runComponent({
  name: "lenj-balancer",
  description: "Load balancer for several api-servers. Skips those that are not ready.",
  flags: {
    "listen-address": stringFlag("Address to listen on", "127.0.0.1"),
    ports: listFlag("Ports to forward; the first serves /readyz", ["6443"]),
    servers: listFlag("Addresses of the api-servers", []),
    "ca-file": stringFlag("CA bundle that verifies the servers' certificates", ""),
    "cert-file": stringFlag("Client certificate for /readyz, for servers that refuse anonymous requests", ""),
    "key-file": stringFlag("Its private key", ""),
  },
  validate: ({ servers, caFile }) => [
    ...(servers.length === 0 ? ["--servers is missing"] : []),
    ...(caFile === "" ? ["--ca-file is missing"] : []),
  ],
  start: async ({ listenAddress, ports, servers, caFile, certFile, keyFile }, { clock, logger }) => {
    const ca = readFileSync(caFile, "utf8");
    const identity = certFile === "" ? {} : { cert: readFileSync(certFile, "utf8"), key: readFileSync(keyFile, "utf8") };
    const balancer = await Balancer.start({ address: listenAddress, ports: ports.map(Number), servers, ca, ...identity, clock, logger });
    return { close: () => balancer.close() };
  },
});
