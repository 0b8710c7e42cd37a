// Finds and watches the sockets in the kubelet's plugin directory, and queries the plugins behind them.
import { watch } from "node:fs";
import { lstat, mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { registration } from "@lenj/proto/plugins";
import type { PluginSockets } from "../plugin-registry.js";
import { call, socketAddress, socketOptions } from "./grpc-calls.js";

/** Upstream: the registration's dial timeout. */
const timeoutMs = 10_000;

export async function openPluginSockets(directory: string): Promise<PluginSockets> {
  await mkdir(directory, { recursive: true, mode: 0o750 });
  return {
    async list() {
      const found = new Map<string, string>();
      for (const name of await readdir(directory, { recursive: true })) {
        const path = join(directory, name);
        const status = await lstat(path).catch(() => undefined);
        if (status?.isSocket() === true) found.set(path, `${status.ino}/${status.ctimeMs}`);
      }
      return found;
    },
    connect(socket) {
      const client = new registration.RegistrationClient(socketAddress(socket), credentials.createInsecure(), socketOptions);
      return {
        async getInfo(signal) {
          const info = await call(client.getInfo.bind(client), {}, { timeoutMs, signal });
          return { ...info, endpoint: info.endpoint === "" ? socket : info.endpoint };
        },
        async notify(error, signal) {
          const status = { pluginRegistered: error === undefined, error: error ?? "" };
          await call(client.notifyRegistrationStatus.bind(client), status, { timeoutMs, signal });
        },
        close: () => client.close(),
      };
    },
    watch(onChange) {
      const watcher = watch(directory, onChange);
      watcher.on("error", onChange);
      return () => watcher.close();
    },
  };
}
