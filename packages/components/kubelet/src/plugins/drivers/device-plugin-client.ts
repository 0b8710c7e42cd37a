// A device plugin behind its socket, and the socket at which plugins register.
import { lstat, mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { credentials, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { devicePlugin } from "@lenj/proto/plugins";
import { describeCRIError } from "../../cri/core/errors.js";
import type { DevicePlugin, DevicePlugins } from "../../devices/device-plugins.js";
import { call, type Invoke, socketAddress, socketOptions } from "./grpc-calls.js";

const dialTimeoutMs = 10_000;
const timeoutMs = 30_000;

const ask = <Q, R>(invoke: Invoke<Q, R>, request: Q, signal: AbortSignal, prefix = ""): Promise<R> =>
  call(invoke, request, { timeoutMs, signal }).catch((error: unknown) => {
    throw new Error(`${prefix}${describeCRIError(error)}`, { cause: error });
  });

export async function connectPlugin(endpoint: string, connecting: AbortSignal): Promise<DevicePlugin> {
  const client = new devicePlugin.DevicePluginClient(socketAddress(endpoint), credentials.createInsecure(), socketOptions);
  // A plugin may register before it listens.
  await new Promise((resolve) => client.waitForReady(Date.now() + dialTimeoutMs, resolve));
  const getOptions = client.getDevicePluginOptions.bind(client);
  const options = await ask(getOptions, {}, connecting, "failed to get device plugin options: ").catch((error: unknown) => {
    client.close();
    throw error;
  });
  let stream: { cancel(): void } | undefined;
  return {
    watch(onDevices) {
      const onData = ({ devices }: devicePlugin.ListAndWatchResponse): void =>
        onDevices(new Map(devices.map(({ id, health }) => [id, health === "Healthy"])));
      stream = client
        .listAndWatch({})
        .on("data", onData)
        .on("error", () => {})
        .on("status", () => onDevices(undefined));
    },
    async prefer(available, mustInclude, size, signal) {
      if (!options.getPreferredAllocationAvailable) return [];
      const request = { containerRequests: [{ available: [...available], mustInclude: [...mustInclude], size }] };
      const prefix = "device plugin GetPreferredAllocation rpc failed with err: ";
      return (await ask(client.getPreferredAllocation.bind(client), request, signal, prefix)).containerResponses[0]?.ids ?? [];
    },
    async allocate(ids, signal) {
      const [edits] = (await ask(client.allocate.bind(client), { containerRequests: [{ ids: [...ids] }] }, signal)).containerResponses;
      if (edits === undefined) throw new Error("no containers return in allocation response");
      return edits;
    },
    async preStart(ids, signal) {
      const prefix = "device plugin PreStartContainer rpc failed with err: ";
      if (options.preStartRequired) await ask(client.preStartContainer.bind(client), { ids: [...ids] }, signal, prefix);
    },
    close() {
      stream?.cancel();
      client.close();
    },
  };
}

/** Serves until `signal` aborts. It first removes all sockets, which tells running plugins to register again. */
export async function serveRegistration(directory: string, plugins: DevicePlugins, signal: AbortSignal): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o750 });
  for (const name of await readdir(directory))
    if ((await lstat(join(directory, name))).isSocket()) await rm(join(directory, name), { force: true });
  const server = new Server();
  const service: devicePlugin.RegistrationServer = {
    register: ({ request: { resourceName, endpoint, version } }, respond) =>
      void plugins.register({ name: resourceName, endpoint: join(directory, endpoint), supportedVersions: [version] }, signal).then(
        () => respond(null, {}),
        (error: unknown) => respond({ code: status.UNKNOWN, details: (error as Error).message }),
      ),
  };
  server.addService(devicePlugin.RegistrationService, service);
  await new Promise<void>((resolve, reject) =>
    server.bindAsync(socketAddress(join(directory, "kubelet.sock")), ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    ),
  );
  if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
  server.forceShutdown();
}
