// The ingress proxy: hosts and paths of Ingresses and Gateway routes, led to the pods of their Services.
import { componentAgent } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { type ComponentContext, parseBindAddress, type RunningComponent, runComponent, serveHealth } from "@lenj/component-base";
import { Counter } from "prom-client";
import { Proxy } from "./drivers/proxy.js";
import { type IngressOptions, ingressFlags, listOf, validateIngressOptions } from "./options.js";

async function start(options: IngressOptions, { logger, clock, random, metrics, health }: ComponentContext): Promise<RunningComponent> {
  const config = { ...(await loadKubeconfig(options.kubeconfig)), userAgent: componentAgent("lenj-ingress") };
  const client = await createApiClient(config, { clock, logger });
  const answers = new Counter({
    name: "lenj_ingress_requests_total",
    help: "Responses by status code",
    labelNames: ["code"],
    registers: [metrics],
  });
  const proxy = new Proxy({
    client,
    clock,
    random,
    logger,
    bindAddress: options.bindAddress,
    address: options.publishAddress,
    sourceAddresses: listOf(options.sourceAddresses),
    dnsServers: listOf(options.dnsServers),
    ...(options.gatewayAddressRange !== "" && { gatewayAddressRange: options.gatewayAddressRange }),
    ...(options.forwardedPorts !== "" && { forwardedPorts: listOf(options.forwardedPorts).map(Number) as [number, number] }),
    onAnswer: (code) => answers.inc({ code }),
  });
  health.register("routes", () => {
    if (!proxy.isReady) throw new Error("The cluster's routes are not known yet");
  }, ["readyz"]);
  const bind = parseBindAddress(options.healthzBindAddress);
  const healthServer = bind === undefined ? undefined : await serveHealth({ ...bind, health, metrics });
  proxy.start();
  return {
    failed: proxy.failed,
    close: async () => {
      await proxy.close();
      await healthServer?.close();
      await client.close();
    },
  };
}

void runComponent({
  name: "lenj-ingress",
  description: "The Lenj ingress proxy routes requests for the hosts and paths of Ingresses, HTTPRoutes and GRPCRoutes to pods.",
  flags: ingressFlags,
  validate: validateIngressOptions,
  start,
});
