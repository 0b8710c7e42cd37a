// What the in-process testbed and the lab testbed do alike.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findProgram } from "@lenj/base/programs";
import { type ClientConfig, formatKubeconfig, type KubeObject } from "@lenj/client";
import { Commands } from "@lenj/experiments/drivers/commands";
import { type Check, CheckError, type Step } from "../../check.js";
import type { Testbed, Upstream } from "../../testbed.js";
import type { Administrator, AdministratorPorts } from "../administrator.js";
import { targetOf } from "../objects.js";
import { prepareHome } from "./hidden-kubeconfig.js";
import { preparePodFiles } from "./pod-files.js";
import type { WebhookRelay } from "./webhook-relay.js";

export function upstreamOf({
  server,
  caData = "",
  clientCertificateData = "",
  clientKeyData = "",
}: ClientConfig): Required<Omit<Upstream, "token">> {
  return { url: server, ca: caData, cert: clientCertificateData, key: clientKeyData };
}

export function setupError(check: Check, { kind, metadata }: KubeObject, cause: unknown): CheckError {
  return new CheckError(`${check.file}: cannot apply ${kind}/${metadata?.name} of the setup: ${(cause as Error).message}`, { cause });
}

/** For what the operator and the steps of one run keep outside the cluster. */
const sharedDirectoryOf = (directory: string): string => join(directory, "shared");

/** Runs the commands of steps with the credentials of `config`, in the step's namespace. */
export function commandRunner(check: Check, directory: string, config: ClientConfig): NonNullable<AdministratorPorts["run"]> {
  return (command, signal) => {
    const path = join(directory, "admin.kubeconfig");
    const parts = { ...upstreamOf(config), server: config.server, cluster: "lenj", user: "admin", namespace: command.namespace };
    writeFileSync(path, formatKubeconfig(parts), { mode: 0o600 });
    const kubectl = async (): Promise<string> => findProgram("kubectl") ?? Promise.reject(new Error("kubectl is not on the PATH"));
    // Each run has another port, for which kubectl would keep another cache in the home directory.
    const variables = { KUBECACHEDIR: join(directory, "kubectl-cache"), RUN_DIR: sharedDirectoryOf(directory) };
    return new Commands({ variables, kubeconfig: async () => path, kubectl }, check.directory).run(command, signal);
  };
}

export function commonParts(
  check: Check,
  {
    directory,
    administrator,
    relay,
    nameserver,
  }: { directory: string; administrator: Administrator; relay: WebhookRelay; nameserver?: string | undefined },
): Pick<Testbed, "client" | "namespace" | "prepareReplica" | "executeStep" | "deleteLock"> {
  const { namespace } = check.serviceAccount ?? check;
  const commandPrefix = preparePodFiles(directory, { namespace, nameserver, webhookDirectory: check.webhooks && relay.directory });
  const home = commandPrefix.length === 0 && prepareHome(directory);
  const RUN_DIR = sharedDirectoryOf(directory);
  mkdirSync(RUN_DIR);
  return {
    client: administrator.ports.client,
    namespace,
    prepareReplica: async () => {
      const { env, isReady } = await relay.addReplica();
      return { env: { ...home, ...env, RUN_DIR }, isReady, commandPrefix };
    },
    executeStep: (index, signal) => administrator.execute(check.steps[index] as Step, signal),
    deleteLock: async (lock) => void (await administrator.delete(targetOf(lock, namespace))),
  };
}
