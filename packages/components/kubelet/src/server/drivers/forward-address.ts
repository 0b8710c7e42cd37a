// Port-forward that the kubelet serves itself: a system pod has an address, but no sandbox for the runtime to enter.
import { once } from "node:events";
import { connect } from "node:net";
import { passOn, type Substream, servePortForward, type Upgrade } from "@lenj/streaming";
import { describeConnectError } from "../../probes/http-get.js";

/** Resolves when the client is gone. */
export function forwardToAddress(upgrade: Upgrade, ports: readonly number[], address: string): Promise<void> {
  return servePortForward(upgrade, ports, (port, client) => forwardConnection(address, port, client));
}

async function forwardConnection(host: string, port: number, client: Substream): Promise<void> {
  const socket = connect({ host, port, allowHalfOpen: true });
  const abandon = (): void => void socket.destroy(new Error("The client disconnected"));
  socket.on("error", () => socket.destroy());
  client.once("cut", abandon);
  if (client.isCut) abandon();
  try {
    await once(socket, "connect");
    client.pipe(socket);
    await passOn(socket, client);
  } catch (error) {
    throw new Error(`error forwarding port ${port}: ${describeConnectError(error as Error, host, port)}`, { cause: error });
  } finally {
    client.off("cut", abandon).unpipe(socket);
    socket.destroy();
  }
}
