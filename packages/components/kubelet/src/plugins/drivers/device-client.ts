// A DRA driver behind its socket.
import { connectivityState, credentials, makeGenericClientConstructor, type ServiceDefinition } from "@grpc/grpc-js";
import type { Clock, Timer } from "@lenj/base";
import { dra, draHealth } from "@lenj/proto/plugins";
import { describeCRIError } from "../../cri/core/errors.js";
import type { ClaimIdentity, DeviceDriver, DriverEvents, HealthReport } from "../../devices/device-drivers.js";
import type { PluginInfo } from "../plugin-registry.js";
import { call, type Invoke, socketAddress, socketOptions } from "./grpc-calls.js";

/** Upstream: defaultClientCallTimeout. */
const timeoutMs = 45_000;
const healthRetryMs = 5_000;
const healthValidSeconds = 30;

/** The versions have the same messages. */
function serviceOf(version: string): ServiceDefinition {
  const methods = Object.entries({ ...dra.DRAPluginService, ...draHealth.DRAResourceHealthService });
  return Object.fromEntries(methods.map(([name, method]) => [name, { ...method, path: method.path.replace(".v1.", `.${version}.`) }]));
}

export function connectDriver({ name, endpoint }: PluginInfo, version: string, events: DriverEvents, clock: Clock): DeviceDriver {
  const Client = makeGenericClientConstructor(serviceOf(version), "DRAPlugin");
  const client = new Client(socketAddress(endpoint), credentials.createInsecure(), socketOptions) as unknown as dra.DRAPluginClient &
    draHealth.DRAResourceHealthClient;
  const channel = client.getChannel();
  let isClosed = false;
  let retry: Timer | undefined;
  let stream: { cancel(): void } | undefined;
  const watchConnection = (): void => {
    if (isClosed) return;
    channel.watchConnectivityState(channel.getConnectivityState(true), Number.POSITIVE_INFINITY, watchConnection);
    events.onConnection();
  };
  const watchHealth = (): void => {
    const onEnd = (): void => {
      if (isClosed) return;
      events.onHealth(undefined);
      retry = clock.after(healthRetryMs, watchHealth);
    };
    const onData = ({ devices }: draHealth.NodeWatchResourcesResponse): void => events.onHealth(devices.map((one) => reportOf(name, one)));
    stream = client
      .nodeWatchResources({})
      .on("data", onData)
      .on("error", () => {})
      .on("status", onEnd);
  };
  watchConnection();
  watchHealth();
  return {
    get isConnected() {
      return channel.getConnectivityState(false) === connectivityState.READY;
    },
    async prepare(claims, signal) {
      const results = await callFor("NodePrepareResources", client.nodePrepareResources.bind(client), claims, signal);
      return results.map(({ devices }) =>
        devices.map(({ poolName, deviceName, requestNames, cdiDeviceIds }) => {
          return { id: `${name}/${poolName}/${deviceName}`, requestNames, cdiDeviceIDs: cdiDeviceIds };
        }),
      );
    },
    async unprepare(claims, signal) {
      await callFor("NodeUnprepareResources", client.nodeUnprepareResources.bind(client), claims, signal);
    },
    close() {
      isClosed = true;
      retry?.cancel();
      stream?.cancel();
      client.close();
    },
  };
}

async function callFor<T extends { readonly error: string }>(
  method: string,
  invoke: Invoke<{ claims: ClaimIdentity[] }, { readonly claims: Readonly<Record<string, T>> }>,
  claims: readonly ClaimIdentity[],
  signal: AbortSignal,
): Promise<T[]> {
  const response = await call(invoke, { claims: [...claims] }, { timeoutMs, signal }).catch((error: unknown) => {
    throw new Error(`${method}: ${describeCRIError(error)}`, { cause: error });
  });
  const results = claims.flatMap(({ uid, name }) => {
    const result = response.claims[uid];
    if (result?.error) throw new Error(`${method} failed for ResourceClaim ${name}: ${result.error}`);
    return result === undefined ? [] : [result];
  });
  if (results.length < claims.length) throw new Error(`${method} skipped ${claims.length - results.length} ResourceClaims`);
  return results;
}

function reportOf(driver: string, { device, health, message, healthCheckTimeoutSeconds }: draHealth.DeviceHealth): HealthReport {
  return {
    id: `${driver}/${device?.poolName}/${device?.deviceName}`,
    health: (["Unknown", "Healthy", "Unhealthy"] as const)[health] ?? "Unknown",
    message,
    validMs: 1000 * (healthCheckTimeoutSeconds > 0 ? Number(healthCheckTimeoutSeconds) : healthValidSeconds),
  };
}
