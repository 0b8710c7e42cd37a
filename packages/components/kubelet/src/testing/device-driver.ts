// A small driver of devices for tests: each is /dev/null by another name. Runs as a program of its own.
//
// Arguments: a directory for its socket and the list of calls; the kubelet's plugins_registry; the driver's name.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dra, registration } from "@lenj/proto/plugins";
import { PluginServer } from "./plugin-server.js";

const [directory = "", registry = "", name = ""] = process.argv.slice(2);
const kind = `${name}/card`;

/** Where container runtimes look; the directory is the node sandbox's own. */
const specs = "/var/run/cdi";
mkdirSync(specs, { recursive: true });
const device = (card: string): object => ({
  name: card,
  containerEdits: { env: [`CARD_${card}=yes`], deviceNodes: [{ path: `/dev/card${card}`, hostPath: "/dev/null" }] },
});
writeFileSync(join(specs, "cards.json"), JSON.stringify({ cdiVersion: "0.6.0", kind, devices: [device("0"), device("1")] }));

const forEach = <T>({ claims }: { readonly claims: readonly dra.Claim[] }, answer: T): { claims: Record<string, T> } => ({
  claims: Object.fromEntries(claims.map(({ uid }) => [uid, answer])),
});
const prepared = (request: string, card: string): dra.Device => ({
  requestNames: [request],
  poolName: "n1",
  deviceName: card,
  cdiDeviceIds: [`${kind}=${card}`],
  shareId: undefined,
});
const driver = new PluginServer(directory, {
  getInfo: () => ({ type: "DRAPlugin", name, endpoint: join(directory, "dra.sock"), supportedVersions: ["v1.DRAPlugin"] }),
  notifyRegistrationStatus: () => ({}),
  nodePrepareResources: (request: dra.NodePrepareResourcesRequest) =>
    forEach(request, { devices: [prepared("small", "0"), prepared("large", "1")], error: "" }),
  nodeUnprepareResources: (request: dra.NodeUnprepareResourcesRequest) => forEach(request, { error: "" }),
});
await driver.listen(join(directory, "dra.sock"), [[dra.DRAPluginService, ["nodePrepareResources", "nodeUnprepareResources"]]]);
await driver.listen(join(registry, `${name}-reg.sock`), [[registration.RegistrationService, ["getInfo", "notifyRegistrationStatus"]]]);
