// A device plugin and a DRA driver on real sockets.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { credentials, Server, ServerCredentials, type ServiceDefinition, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { SystemClock, silentLogger, TaskGroup } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { devicePlugin, dra, draHealth } from "@lenj/proto/plugins";
import { type HostDevices, openHostDevices } from "./host-devices.js";

const { signal } = new AbortController();
const claim = {
  metadata: { uid: "c1" },
  status: { allocation: { devices: { results: [{ driver: "cards" }] } }, reservedFor: [{ uid: "p1" }] },
};
const client = { get: async () => claim, deleteCollection: async () => {} } as unknown as ApiClient;
const respondWith = (response: object) => (_: unknown, respond: (error: null, response: object) => void) => respond(null, response);
const streamOf = (response: object) => (stream: { write(response: object): void }) => stream.write(response);
const podOf = (container: corev1.Container): corev1.Pod => ({
  metadata: { namespace: "default", uid: "p1" },
  spec: { containers: [container], resourceClaims: container.resources?.claims ? [{ name: "own", resourceClaimName: "c" }] : [] },
});

let root: string;
let devices: HostDevices;
let tasks: TaskGroup;
let server: Server;

beforeEach(() => {
  [root, tasks, server] = [mkdtempSync(`${tmpdir()}/devices-`), new TaskGroup(), new Server()];
  devices = openHostDevices(root, { client, clock: new SystemClock(), logger: silentLogger, nodeName: "n1" }, () => false);
  devices.start(tasks);
});
afterEach(async () => {
  await tasks.close();
  devices.close();
  server.forceShutdown();
  rmSync(root, { recursive: true });
});

const nextChange = (): Promise<void> => new Promise((resolve) => (devices.port.onChange = resolve));
const healthOf = (pod: corev1.Pod): unknown =>
  devices.port.withHealth(pod, { containerStatuses: [{ name: "app" } as corev1.ContainerStatus] }).containerStatuses?.[0]
    ?.allocatedResourcesStatus;

async function serve(socket: string, service: ServiceDefinition, methods: object): Promise<void> {
  server.addService(service, methods as UntypedServiceImplementation);
  await promisify(server.bindAsync.bind(server))(`unix://${socket}`, ServerCredentials.createInsecure());
}

it("gives a container the device of a plugin that registered at kubelet.sock, and notices the plugin's exit", async () => {
  const name = "example.com/card";
  const directory = `${root}/device-plugins`;
  while (!existsSync(`${directory}/kubelet.sock`)) await new Promise(setImmediate);
  const edits = { envs: { CARD: "a" }, annotations: {}, mounts: [], devices: [], cdiDevices: [{ name: "example.com/card=a" }] };
  await serve(`${directory}/card.sock`, devicePlugin.DevicePluginService, {
    getDevicePluginOptions: respondWith({ preStartRequired: false, getPreferredAllocationAvailable: false }),
    listAndWatch: streamOf({ devices: [{ id: "a", health: "Healthy" }] }),
    allocate: respondWith({ containerResponses: [edits] }),
  });
  const listed = nextChange();
  const kubelet = new devicePlugin.RegistrationClient(`unix://${directory}/kubelet.sock`, credentials.createInsecure());
  const request = { version: "v1beta1", endpoint: "card.sock", resourceName: name };
  expect(await new Promise((resolve) => kubelet.register(request, resolve))).toBeNull();
  kubelet.close();
  await listed;
  const container = { name: "app", resources: { limits: { [name]: "1" } } };
  await devices.port.prepare(podOf(container), signal);
  expect(await devices.port.editsOf(podOf(container), container, signal)).toEqual(edits);
  const lost = nextChange();
  server.forceShutdown();
  await lost;
  expect(devices.port.amounts()).toEqual({ capacity: { [name]: "1" }, allocatable: { [name]: "0" } });
  expect(healthOf(podOf(container))).toEqual([{ name, resources: [{ resourceID: "a", health: "Unhealthy" }] }]);
});

it("prepares a claim with a driver that has only v1beta1, and shows the health that it reports", async () => {
  const device = { poolName: "n1", deviceName: "a" };
  const path = "/k8s.io.kubelet.pkg.apis.dra.v1beta1.DRAPlugin/NodePrepareResources";
  const service = { prepare: { ...dra.DRAPluginService.nodePrepareResources, path }, ...draHealth.DRAResourceHealthService };
  await serve(`${root}/dra.sock`, service, {
    prepare: respondWith({ claims: { c1: { error: "", devices: [{ ...device, requestNames: [], cdiDeviceIds: [] }] } } }),
    nodeWatchResources: streamOf({ devices: [{ device, health: 2, message: "hot", healthCheckTimeoutSeconds: 0n }] }),
  });
  const reported = nextChange();
  const plugin = { type: "DRAPlugin", name: "cards", endpoint: `${root}/dra.sock`, supportedVersions: ["v1beta1.DRAPlugin"] };
  await devices.kinds["DRAPlugin"]?.register(plugin, signal);
  await reported;
  const pod = podOf({ name: "app", resources: { claims: [{ name: "own" }] } });
  await devices.port.prepare(pod, signal);
  expect(healthOf(pod)).toEqual([{ name: "claim:own", resources: [{ resourceID: "cards/n1/a", health: "Unhealthy", message: "hot" }] }]);
});
