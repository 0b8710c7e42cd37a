// Listens on 127.0.0.1 for the lab's Services of type LoadBalancer, on the machine's side, and leads connections into the lab.
import type { AddressInfo, Server, Socket } from "node:net";
import { relay } from "@lenj/base";
import { type LabChannel, supervisorMethods } from "../../../../api/drivers/lab-channel.js";
import { connectInside } from "../../../../api/drivers/tunnels.js";
import { tunnelSocketOf } from "../../../../topology/config.js";
import { listenLocally } from "../../drivers/lab-namespaces.js";

const connectMsMax = 10_000;

/** Resolves when the supervisor has ended. */
export async function listenForServices(channel: LabChannel): Promise<void> {
  const listening = new Map<string, { readonly server: Server; to: string }>();
  for await (const { name, port, to } of channel.stream(supervisorMethods.watchPorts, {})) {
    const known = listening.get(name);
    if (to === undefined) {
      known?.server.close();
      listening.delete(name);
    }
    if (known !== undefined && to !== undefined) known.to = to;
    if (known !== undefined || to === undefined) continue;
    // Another program may have the port, or only root may take it.
    const server = await listenLocally(port).catch(() => listenLocally(0));
    const target = { server, to };
    listening.set(name, target);
    server.on("connection", (socket: Socket) => {
      socket.allowHalfOpen = true;
      socket.on("error", () => socket.destroy());
      connectInside({ socketPath: tunnelSocketOf(channel.paths) }, target.to, AbortSignal.timeout(connectMsMax)).then(
        (inside) => relay(socket, inside),
        () => socket.destroy(),
      );
    });
    await channel.call(supervisorMethods.reportListener, { name, address: `127.0.0.1:${(server.address() as AddressInfo).port}` });
  }
}
