// The kubelet's HTTPS server, used by the api-server, metrics collectors and other authenticated clients.
//
// Owns:  the listening socket and every connection; close() ends them.
// S1. Every request is authenticated and authorized first.
// Source: pkg/kubelet/server/server.go, auth.go.

import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import { queryBoolean } from "@lenj/apimachinery";
import type { Logger } from "@lenj/base";
import { closerOf, closingOnTimeout, serverTimeouts } from "@lenj/base";
import { answerHealth, type HealthChecks, requestURL } from "@lenj/component-base";
import type { corev1 } from "@lenj/proto/k8s";
import { refuseUpgrade, type Upgrade } from "@lenj/streaming";
import type { Registry } from "prom-client";
import { describeCRIError } from "../../cri/core/errors.js";
import { latestContainer } from "../../cri/core/runtime-state.js";
import type { CRIClient } from "../../cri/drivers/cri-client.js";
import { findPodContainer } from "../../pods/core/containers.js";
import { podNamespace, podUID } from "../../pods/core/identity.js";
import type { Gate } from "./caller.js";
import { type DocumentPorts, serveDocument } from "./documents.js";
import { forwardToAddress } from "./forward-address.js";
import { type LogHandlerPorts, serveContainerLogs } from "./log-handler.js";
import { sendText } from "./responses.js";
import { forwardedPorts, Upgrades } from "./upgrades.js";

export interface KubeletServerPorts extends LogHandlerPorts, DocumentPorts {
  readonly cri: CRIClient;
  readonly logger: Logger;
  readonly health: HealthChecks;
  readonly metrics: Registry;
  readonly gate: Pick<Gate, "refusal">;
  /** Why exec and attach cannot enter the pod with this UID. */
  readonly streamRefusalOf?: (uid: string) => string | undefined;
  /** Where port-forward connects to for a pod that has no sandbox. */
  readonly addressOf?: (uid: string) => string | undefined;
}

export interface KubeletServerOptions {
  readonly address: string;
  readonly port: number;
  /** PEM. Without `ca`, no client certificate is accepted. */
  readonly tls: { readonly cert: string; readonly key: string; readonly ca?: string | undefined };
}

/** Rejects with the listen error. */
export async function startKubeletServer(options: KubeletServerOptions, ports: KubeletServerPorts): Promise<KubeletServer> {
  const server = new KubeletServer(options, ports);
  await server.listen(options);
  return server;
}

/** The whole command of an exec stands in the URL. */
const headerBytesMax = 1024 * 1024;

export class KubeletServer {
  readonly #server: Server;
  readonly #upgrades: Upgrades;
  readonly close: () => Promise<void>;

  constructor(
    options: KubeletServerOptions,
    readonly ports: KubeletServerPorts,
  ) {
    const { cert, key, ca } = options.tls;
    this.#upgrades = new Upgrades(ports.logger);
    this.#server = createServer(
      {
        ...serverTimeouts,
        cert,
        key,
        ...(ca !== undefined && { ca }),
        requestCert: true,
        rejectUnauthorized: false,
        ALPNProtocols: ["http/1.1"],
        maxHeaderSize: headerBytesMax,
      },
      (request, response) => {
        this.#reply(request, response).catch((error: unknown) => {
          ports.logger.warn("Failed to serve a request", { path: request.url?.split("?")[0], error: (error as Error).message });
          if (response.headersSent) response.destroy();
          else sendText(response, 500, `${describeCRIError(error)}\n`);
        });
      },
    );
    this.close = closerOf(closingOnTimeout(this.#server));
    this.#server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      socket.on("error", () => socket.destroy());
      this.#switch({ request, socket, head }).catch((error: unknown) => {
        ports.logger.debug("A stream ended with an error", { error: (error as Error).message });
        socket.destroy();
      });
    });
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async listen({ port, address }: { port: number; address: string }): Promise<void> {
    await once(this.#server.listen(port, address), "listening");
  }

  replaceTLS(tls: KubeletServerOptions["tls"]): void {
    this.#server.setSecureContext({ cert: tls.cert, key: tls.key, ...(tls.ca !== undefined && { ca: tls.ca }) });
  }

  async #reply(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = requestURL(request);
    const refusal = await this.ports.gate.refusal(request, url.pathname);
    if (refusal !== undefined) return sendText(response, refusal.code, refusal.text);
    const [, first, namespace, name, container] = url.pathname.split("/").map(decodeURIComponent);
    if (first === "containerLogs" && container !== undefined) {
      const pod = this.#pod(namespace ?? "", name ?? "");
      if (pod === undefined) return sendText(response, 404, `pod ${JSON.stringify(name)} does not exist\n`);
      return serveContainerLogs(this.ports, { pod, containerName: container, query: url.searchParams }, response);
    }
    if (first === "run" && container !== undefined && request.method === "POST") return this.#run(url, response);
    if (first !== undefined && ["exec", "attach", "portForward"].includes(first) && name !== undefined)
      return sendText(response, 400, "unable to upgrade: missing upgrade headers in request\n");
    if (await serveDocument(this.ports, url.pathname, request, response)) return;
    if (!(await answerHealth(request, response, this.ports.health, this.ports.metrics))) sendText(response, 404, "404 page not found\n");
  }

  /** /run/NAMESPACE/POD[/UID]/CONTAINER?cmd=COMMAND */
  async #run(url: URL, response: ServerResponse): Promise<void> {
    const [, , namespace = "", name = "", ...rest] = url.pathname.split("/").map(decodeURIComponent);
    const containerName = rest.pop() ?? "";
    const pod = this.#pod(namespace, name, rest[0]);
    if (pod === undefined) return sendText(response, 404, "pod does not exist");
    const runtime = this.ports.runtimeOf(podUID(pod));
    const container = runtime && latestContainer(runtime, containerName);
    if (container?.state !== "running") return sendText(response, 500, `container not found (${JSON.stringify(containerName)})`);
    const command = url.searchParams.get("cmd") ?? "";
    const { exitCode, stdout, stderr } = await this.ports.cri.execSync(container.id, command.split(" "), 0);
    if (exitCode !== 0) return sendText(response, 500, `command '${command}' exited with ${exitCode}: ${Buffer.from(stderr)}`);
    response.writeHead(200, { "content-type": "application/json" }).end(Buffer.concat([stdout, stderr]));
  }

  async #switch(upgrade: Upgrade): Promise<void> {
    const { request, socket } = upgrade;
    const url = requestURL(request);
    const refusal = await this.ports.gate.refusal(request, url.pathname);
    if (refusal !== undefined) return refuseUpgrade(socket, refusal.code, refusal.text);
    const [, kind, namespace, name, ...rest] = url.pathname.split("/").map(decodeURIComponent);
    const { searchParams: query } = url;
    const isForward = kind === "portForward";
    if ((kind !== "exec" && kind !== "attach" && !isForward) || name === undefined) return refuseUpgrade(socket, 404, "404 page not found");
    const uid = isForward ? rest[0] : rest.length > 1 ? rest[0] : undefined;
    const { cri } = this.ports;
    const pod = this.#pod(namespace ?? "", name, uid);
    if (isForward) {
      const ports = forwardedPorts(upgrade, query);
      if ("problem" in ports) return refuseUpgrade(socket, 400, ports.problem);
      if (pod === undefined) return refuseUpgrade(socket, 404, "pod does not exist");
      const address = this.ports.addressOf?.(podUID(pod));
      if (address !== undefined) return forwardToAddress(upgrade, ports.ports, address);
      const sandbox = this.ports.runtimeOf(podUID(pod))?.sandboxes.find(({ ready }) => ready);
      if (sandbox === undefined) return refuseUpgrade(socket, 500, `pod not found (${JSON.stringify(`${name}_${namespace}`)})`);
      return this.#upgrades.servePortForward(upgrade, () => cri.portForward(sandbox.id, ports.ports));
    }
    const obstacle = pod && this.ports.streamRefusalOf?.(podUID(pod));
    if (obstacle !== undefined) return refuseUpgrade(socket, 400, obstacle);
    const isOn = (key: string): boolean => queryBoolean(query, key) ?? false;
    const tty = isOn("tty");
    const wanted = { stdin: isOn("input"), stdout: isOn("output"), stderr: isOn("error") && !tty, tty };
    if (!wanted.stdin && !wanted.stdout && !wanted.stderr)
      return refuseUpgrade(socket, 400, "you must specify at least 1 of stdin, stdout, stderr");
    if (pod === undefined) return refuseUpgrade(socket, 404, "pod does not exist");
    const containerName = rest.at(-1) ?? "";
    const runtime = this.ports.runtimeOf(podUID(pod));
    const container = runtime === undefined ? undefined : latestContainer(runtime, containerName);
    if (container?.state !== "running") {
      const missing =
        kind === "exec"
          ? `container not found (${JSON.stringify(containerName)})`
          : `container ${containerName} not found in pod ${name}_${namespace}`;
      return refuseUpgrade(socket, 500, missing);
    }
    // The container decides whether there is a terminal, and the runtime refuses a separate stderr with one.
    const hasTerminal = tty || (wanted.stderr && findPodContainer(pod, containerName)?.container.tty === true);
    const makeURL =
      kind === "exec"
        ? () => cri.exec({ containerId: container.id, cmd: query.getAll("command"), ...wanted })
        : () => cri.attach({ containerId: container.id, ...wanted, tty: hasTerminal });
    return this.#upgrades.serveCommand(upgrade, wanted, makeURL);
  }

  /** A pod that was deleted by force may still be stopping when its successor of the same name runs. */
  #pod(namespace: string, name: string, uid?: string): corev1.Pod | undefined {
    return this.ports
      .pods()
      .findLast((pod) => podNamespace(pod) === namespace && pod.metadata?.name === name && (uid === undefined || podUID(pod) === uid));
  }
}
