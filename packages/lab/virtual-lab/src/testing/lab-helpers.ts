import { resources } from "@lenj/client";
import { type RawRequest, type RawTransport, readBody } from "@lenj/client/raw/transport";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { VirtualLab } from "../types.js";

export const web = { namespace: "default", name: "web" };

export const advance = (lab: VirtualLab, ms: number): Promise<void> => lab.runUntil(lab.clock.monotonicMs() + ms);

/** Runs the lab until the condition holds, for at most two virtual minutes. */
export async function until(lab: VirtualLab, what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = lab.clock.monotonicMs() + 120_000; !(await holds()); await advance(lab, 250))
    if (lab.clock.monotonicMs() > endMs) throw new Error(`Timed out waiting for ${what}`);
}

export function applyWeb({ user }: VirtualLab, version: number): Promise<unknown> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: `lenj.local/web:${version}` }] } };
  const body = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: web,
    spec: { replicas: 3, selector: { matchLabels: labels }, template },
  };
  return user.client.patch(resources.deployments, web, { type: "apply", body });
}

export const rolledOut = (lab: VirtualLab): Promise<void> =>
  until(lab, "the rollout", async () => {
    const { metadata, status } = await lab.observer.client.get<appsv1.Deployment>(resources.deployments, web);
    const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
    return status?.observedGeneration === metadata?.generation && counts.every((count) => count === 3);
  });

export const podsOf = async ({ observer }: VirtualLab): Promise<corev1.Pod[]> =>
  (await observer.client.list<corev1.Pod>(resources.pods)).items.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);

export const leaderOf = async ({ observer }: VirtualLab): Promise<string> =>
  (await observer.lab.status()).processes.find(({ role }) => role === "leader")?.name ?? "";

export const createConfigMap = ({ user }: VirtualLab, name: string): Promise<unknown> =>
  user.client.create(resources.configMaps, { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace: "default", name } });

export async function eventsOf({ observer }: VirtualLab): Promise<string[]> {
  const lines: string[] = [];
  for await (const { subject, text } of observer.lab.events({ sinceMs: 0 })) lines.push(`${subject} ${text}`);
  return lines;
}

/** "STATUS BODY". */
export async function send(transport: RawTransport, path: string, more: Partial<RawRequest> = {}): Promise<string> {
  const response = await transport.request({ method: "GET", path, ...more });
  return `${response.status} ${await readBody(response)}`;
}

export const post = (transport: RawTransport, path: string, object: object): Promise<string> =>
  send(transport, path, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(object) });
