// The controllers of a cluster beside envtest's api-server, for suites that ask for them: upstream's envtest has none.
//
// They run in the api-server's own process, so that they end with it however it ends.
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { type Logger, SystemClock, SystemRandom } from "@lenj/base";
import { createApiClient, createDiscoveryClient, resources } from "@lenj/client";
import { createLogger } from "@lenj/component-base";
import { createControllerManager, defaultConfig } from "@lenj/controller-manager/assembly";
import { noQueueMetrics } from "@lenj/controller-runtime";

/** The flag that lets them in, with a token that only this process knows. `folder` is the api-server's, and goes with it. */
export function admitControllers(folder: string): { readonly token: string; readonly flag: string } {
  const token = randomBytes(24).toString("hex");
  const file = `${folder}/lenj-controllers.csv`;
  writeFileSync(file, `${token},system:kube-controller-manager,lenj,system:masters\n`, { mode: 0o600 });
  return { token, flag: `--token-auth-file=${file}` };
}

/** Starts them once the api-server answers. */
export async function startControllers(server: string, token: string): Promise<void> {
  const clock = new SystemClock();
  const logger: Logger = createLogger({ component: "controllers", format: "json", level: "warn" });
  // The authority that signed the server's certificate is known to envtest alone; the server is this very process.
  const config = { server, token, insecureSkipTLSVerify: true, namespace: "default", userAgent: "kube-controller-manager" };
  const [client, discovery] = await Promise.all([createApiClient(config), createDiscoveryClient(config)]);
  while (!(await answers(() => client.list(resources.namespaces, { limit: 1 }))))
    await new Promise((resolve) => clock.after(100, () => resolve(undefined)));
  const ports = { client, discovery, clock, random: new SystemRandom(), logger, queueMetrics: () => noQueueMetrics };
  createControllerManager(ports, defaultConfig).start();
}

const answers = (ask: () => Promise<unknown>): Promise<boolean> =>
  ask().then(
    () => true,
    () => false,
  );
