// The registries of a cluster without a supervisor. Both serve the same directory.
//
// R1. Only the lab's hosts, and on the host's loopback its owner and root, can read or replace images.
import { once } from "node:events";
import { statSync } from "node:fs";
import { BlockList, createServer, type Socket } from "node:net";
import { serveLocalRegistry, serveRegistry } from "@lenj/images";
import { ensureBuiltInImages } from "@lenj/images/build";
import { ImageStore } from "@lenj/images/store";
import { addressPlan } from "../../../topology/addresses.js";
import { hostAddress } from "../../../topology/host-access.js";
import { checkOwnClient } from "../../namespaces/drivers/local-clients.js";

interface Options {
  readonly folder: string;
  readonly port: number;
  readonly ownerOf?: string;
}

export interface RegistryOptions extends Options {
  readonly address: string;
  readonly pushPort?: number;
  readonly hostPort?: number;
  readonly labOnly?: boolean;
}

/** `lenj image` writes to the same directory on the host. */
function becomeOwner(file: string | undefined): void {
  if (file === undefined) return;
  process.setgid?.(statSync(file).gid);
  process.setuid?.(statSync(file).uid);
}

/** Every user of a Linux host can reach a container's address. */
function isFromLab({ remoteAddress = hostAddress }: Socket): boolean {
  const lab = new BlockList();
  lab.addSubnet(addressPlan.address, addressPlan.prefixLength);
  return remoteAddress !== hostAddress && lab.check(remoteAddress);
}

export async function runRegistry({ folder, address, port, pushPort, hostPort, ownerOf, labOnly }: RegistryOptions): Promise<void> {
  becomeOwner(ownerOf);
  for (const name of await ensureBuiltInImages(new ImageStore(folder))) process.stdout.write(`made ${name}\n`);
  const onConnection = (socket: Socket): void => void (labOnly && !isFromLab(socket) && socket.destroy());
  const close = await serveRegistry({ address, port, folder, onConnection });
  if (pushPort !== undefined) serveLocalRegistry(createServer(onConnection).listen(pushPort, address), folder, { hostPort });
  process.stdout.write(`serving images on ${address}:${port}\n`);
  process.once("SIGTERM", () => void close().then(() => process.exit(0)));
}

/** Must run in the host's network namespace, whose sockets show who connects. */
export async function runHostRegistry({ folder, port, ownerOf }: Options): Promise<void> {
  const listener = createServer().listen(port, "127.0.0.1");
  await once(listener, "listening");
  becomeOwner(ownerOf);
  serveLocalRegistry(listener, folder, { checkClient: checkOwnClient });
  process.stdout.write(`accepting images on 127.0.0.1:${port}\n`);
}
