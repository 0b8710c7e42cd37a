// In a kind cluster's helper on the host: gives the containers that `docker network connect` named their addresses in the lab.
//
// Owns:  one listener in the lab for each of their TCP ports, which leads to where the host reaches that port.
import { connect, type Server } from "node:net";
import { KeyedLock, relay } from "@lenj/base";
import { insideNetwork } from "../../backends/namespaces/drivers/lab-namespaces.js";
import { runInside } from "../../backends/namespaces/network/drivers/outside.js";
import { SocketBinder } from "../../backends/namespaces/network/drivers/socket-binder.js";
import { readKindNetwork, watchKindNetwork } from "../../state/drivers/kind-network.js";
import type { Lab } from "../../state/drivers/lab-state.js";

/** `command` calls `serveBinds`. The relays serve until this process exits. */
export function serveContainerRelays(lab: Lab, command: readonly string[], report: (error: unknown) => void): void {
  const [listeners, lock] = [new Map<string, Server>(), new KeyedLock()];
  const sync = async (): Promise<void> => {
    const relays = readKindNetwork().containers.flatMap(({ address, ports }) => ports.map((port) => ({ address, ...port })));
    const wanted = new Map(relays.map((one) => [JSON.stringify(one), one]));
    for (const [key, listener] of listeners) if (!wanted.has(key) && listeners.delete(key)) listener.close();
    const added = [...wanted].filter(([key]) => !listeners.has(key));
    if (added.length === 0) return;
    await runInside(lab, ["ip", "-batch", "-"], added.map(([, { address }]) => `route replace local ${address} dev lo\n`).join(""));
    const binder = await SocketBinder.start(insideNetwork(lab, command));
    try {
      for (const [key, { address, port, host, hostPort }] of added) {
        const listener = (await binder.bind({ address, port, protocol: "tcp" })) as Server;
        listeners.set(
          key,
          listener.on("error", report).on("connection", (inside) => void relay(inside, connect(hostPort, host))),
        );
      }
    } finally {
      binder.close();
    }
  };
  const update = (): void => void lock.run("", sync).catch(report);
  watchKindNetwork(update);
  update();
}
