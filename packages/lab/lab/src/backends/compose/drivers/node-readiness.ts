// The health check of a node's container: the lab's conditions (status/drivers/conditions.ts), as far as this node's pods need them.

import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { attempt, messageOf, SystemClock } from "@lenj/base";
import { createApiClient, loadKubeconfig, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { readLab } from "../../../state/drivers/lab-state.js";
import type { Component } from "../../../status/component-flags.js";
import { ConditionObserver } from "../../../status/drivers/conditions.js";
import { connectDirectly, probeMsMax } from "../../../status/drivers/probes.js";
import type { LabNode } from "../../../topology/nodes.js";
import { rangesOf } from "../../../topology/ranges.js";
import { probeDNSService } from "../../namespaces/network/drivers/service-probe.js";
import { flagFileOf } from "../status.js";
import { composeNodeProcesses, mountPoints, nodeReadinessPort, planComposeTopology } from "../topology.js";

/** `startedAtMs` is the start of the container. */
export async function serveNodeReadiness(node: LabNode, startedAtMs: number): Promise<void> {
  const { config, paths } = readLab(mountPoints.credentials);
  const client = await createApiClient(await loadKubeconfig(`${paths.kubeconfigs}/admin-inside`), { clock: new SystemClock() });
  const observer = new ConditionObserver(client, () => probeMsMax);
  const { hosts, processes } = planComposeTopology(config);
  const specs = [...processes.filter(({ kind }) => kind === "controller-manager" || kind === "dns"), ...composeNodeProcesses(node, config)];
  const observeComponents = (): Component[] =>
    specs.map(({ name, kind, host, args }) => ({
      name,
      kind,
      args: [...args, attempt(() => readFileSync(flagFileOf(kind), "utf8")) ?? ""],
      address: [node, ...hosts].find((one) => one.name === host)?.address ?? "",
      startedAtMs,
    }));
  const findFailures = async (): Promise<string[]> => {
    const selection = { fieldSelector: `metadata.name=${node.name}`, signal: AbortSignal.timeout(probeMsMax) };
    const { items } = await client.list<corev1.Node>(resources.nodes, selection);
    const conditions = await observer.observe({
      components: observeComponents(),
      nodes: Promise.resolve(items),
      awaitsPods: true,
      connect: connectDirectly,
      readLog: () => "",
      probeDNSService: (_, name) => probeDNSService("/proc/self/ns/net", rangesOf().dns, name, 0),
    });
    return conditions.filter(({ isMet, isOptional }) => !isMet && !isOptional).map(({ message }) => message);
  };
  createServer((_, response) => {
    void findFailures()
      .catch((error: unknown) => [messageOf(error)])
      .then((failures) => response.writeHead(failures.length === 0 ? 200 : 503).end(failures.join("\n")));
  }).listen(nodeReadinessPort, "127.0.0.1");
}
