// Asks the processes around the api-server how they are, for componentstatuses.

import { request } from "node:https";
import { readStart } from "@lenj/base";
import type { EtcdClient } from "@lenj/etcd-client";
import type { ComponentCheck, ComponentHealth } from "../../handlers/component-status.js";

/** Longer answers than this say nothing more. Source: pkg/probe/http maxRespBodyLength. */
const messageBytesMax = 10 * 1024;
/** Shorter than upstream's 20 s, which a user of kubectl would wait for. */
const timeoutMs = 5_000;

/** By name: `<name>=<URL of its health>` for processes, and each store as etcd-0, etcd-1… */
export function componentChecks(urls: readonly string[], stores: readonly string[], client: EtcdClient): Map<string, ComponentCheck> {
  const checks = new Map<string, ComponentCheck>();
  for (const text of urls) {
    const [name = "", ...url] = text.split("=");
    checks.set(name, (signal) => checkProcess(url.join("="), signal));
  }
  for (const [position, endpoint] of stores.entries()) checks.set(`etcd-${position}`, (signal) => checkStore(client, endpoint, signal));
  return checks;
}

function checkProcess(url: string, signal: AbortSignal): Promise<ComponentHealth> {
  return new Promise((resolve) => {
    // Such servers sign their certificates themselves; nothing secret is sent.
    const asked = request(url, { rejectUnauthorized: false, signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) });
    asked.on("response", (response) => {
      const { statusCode = 0 } = response;
      readStart(response, messageBytesMax).then(
        (bytes) =>
          resolve({ isHealthy: statusCode >= 200 && statusCode < 400, message: String(bytes).slice(0, messageBytesMax), error: "" }),
        ({ message }: Error) => resolve({ isHealthy: false, message, error: "" }),
      );
    });
    asked.on("error", (error) => resolve({ isHealthy: false, message: `Get ${JSON.stringify(url)}: ${error.message}`, error: "" }));
    asked.end();
  });
}

async function checkStore(client: EtcdClient, endpoint: string, signal: AbortSignal): Promise<ComponentHealth> {
  try {
    const { errors } = await client.status({ endpoint, signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) });
    return { isHealthy: errors.length === 0, message: errors.length === 0 ? "ok" : "", error: errors.join(", ") };
  } catch (error) {
    return { isHealthy: false, message: "", error: (error as Error).message };
  }
}
