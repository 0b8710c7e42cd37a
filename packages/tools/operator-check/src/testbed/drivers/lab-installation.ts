// What all runs on a lab share: the connection, and the namespaces and CRDs of the setup.
//
// Owns:  a session that lasts until this process exits; the lab then deletes what was installed.
// I1. An existing namespace is used and kept. Any other object of the setup that exists already is an error.
// I2. What an earlier campaign left terminating is removed first.

import { SystemClock } from "@lenj/base";
import {
  type ClientConfig,
  createApiClient,
  type KubeObject,
  loadKubeconfig,
  type ServedResource,
  type TypedApiClient,
} from "@lenj/client";
import { undoWithSession } from "@lenj/experiments/run/session-changes";
import { retry } from "@lenj/experiments/run/waiting";
import { apiserverPorts, clusterAddress, type LabClient } from "@lenj/lab";
import { connectLab, discoverResources, readOwnLab } from "@lenj/lab/drivers";
import type { Check } from "../../check.js";
import { Administrator, fieldManager, ignoreNotFound } from "../administrator.js";
import { crdsOf, groupOf, nameOf, ofKind, targetOf } from "../objects.js";
import { setupError } from "./common.js";

export interface Installation {
  readonly lab: LabClient;
  readonly config: ClientConfig;
  readonly client: TypedApiClient;
  readonly installed: readonly KubeObject[];
}

export const notOursError = ({ kind, metadata }: KubeObject): Error =>
  new Error(`the lab already has ${kind}/${metadata?.name}, and a check changes only what it created. Delete it, or use another lab.`);

export const resourceOf = (served: readonly ServedResource[], object: KubeObject): ServedResource | undefined =>
  served.find(({ group, kind }) => kind === object.kind && group === groupOf(object));

/** Retries for as long as a step may take. */
export const persist = <T>(check: Check, attempt: () => Promise<T>): Promise<T> =>
  retry(new SystemClock(), check.timeoutMs, new AbortController().signal, attempt);

/** This process must be on the lab's network. */
export async function install(check: Check, state: string): Promise<Installation> {
  const stored = readOwnLab(state);
  const { grpcServer: _, ...outside } = await loadKubeconfig(`${stored.paths.state}/kubeconfig`);
  const config = { ...outside, server: `https://${clusterAddress(stored.config)}:${apiserverPorts.rest}` };
  const [lab, client, served] = await Promise.all([connectLab(stored), createApiClient(config), discoverResources(config)]);
  // It also routes this network to pods and Services.
  await lab.openServiceProxy();
  const session = await lab.openSession();
  const administrator = new Administrator({ client, discover: async () => served });
  const installed: KubeObject[] = [];
  // CRDs come first, because their objects may keep an old namespace from terminating.
  for (const object of [...crdsOf(check.setup), ...ofKind(check.setup, "Namespace")]) {
    try {
      const { resource, found } = await persist(check, () => findUnlessLeftOver(administrator, object));
      if (found?.kind === "Namespace") continue;
      if (found !== undefined) throw notOursError(found);
      const created = await administrator.apply(object, check.namespace);
      await undoWithSession(session, resource, created);
      installed.push(created);
    } catch (error) {
      throw setupError(check, object, error);
    }
  }
  return { lab, config, client, installed };
}

/** I2. Throws while the object of an earlier campaign exists. */
async function findUnlessLeftOver(administrator: Administrator, object: KubeObject): ReturnType<Administrator["find"]> {
  const { client, discover } = administrator.ports;
  const result = await administrator.find(targetOf(object, ""));
  const { name, deletionTimestamp, managedFields = [] } = result.found?.metadata ?? {};
  const isOfCampaign = managedFields.some(({ manager }) => manager === fieldManager);
  if (!isOfCampaign && !deletionTimestamp) return result;
  const defined = (await discover()).find(({ resource, group }) => name === `${resource}.${group}`);
  if (isOfCampaign && deletionTimestamp && defined)
    for (const item of (await client.list(defined)).items) await removeFinalizers(client, defined, item);
  throw new Error(deletionTimestamp ? "it is still terminating" : "another campaign is using it");
}

/** Nobody else would remove them once the operator has stopped. Those of Kubernetes stay. */
export async function removeFinalizers(client: TypedApiClient, resource: ServedResource, object: KubeObject): Promise<void> {
  const { finalizers: all = [], uid } = object.metadata ?? {};
  const finalizers = all.filter((name) => /(^|\.)(kubernetes|k8s)\.io\//.test(name));
  if (finalizers.length === all.length) return;
  const { namespace, name } = nameOf(object);
  await client
    .patch(resource, { name, ...(namespace && { namespace }) }, { type: "merge", body: { metadata: { uid, finalizers } } })
    .catch(ignoreNotFound);
}
