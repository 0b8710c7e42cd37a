// A GameServer gets a Service with its own UDP port on an address that all servers share.
import { BUG, child, core, customInformer, tolerate, workQueue } from "./runtime.js";

const FIRST_PORT = 27000;
const SHARED_ADDRESS = "192.0.2.10";
const servers = customInformer("gameservers");
const allocated = new Set();

async function portsInUse() {
  if (BUG) return allocated;
  const { items } = await core.listServiceForAllNamespaces({ labelSelector: "gameserver" });
  return new Set(items.map((service) => service.spec.ports[0].port));
}

async function reconcile(name, namespace) {
  const server = servers.get(name, namespace);
  if (!server) return;
  if (await core.readNamespacedService({ name, namespace }).catch(tolerate(404))) return;

  const used = await portsInUse();
  let port = FIRST_PORT;
  while (used.has(port)) port++;
  const labels = { gameserver: name };
  await core.createNamespacedService({
    namespace,
    body: {
      metadata: { ...child(server), labels },
      spec: {
        selector: labels,
        externalIPs: [SHARED_ADDRESS],
        ports: [{ name: "game", protocol: "UDP", port, targetPort: server.spec.port }],
      },
    },
  });
  allocated.add(port);
}

const enqueue = workQueue(reconcile);
servers.on("add", enqueue);
servers.on("update", enqueue);
await servers.start();
