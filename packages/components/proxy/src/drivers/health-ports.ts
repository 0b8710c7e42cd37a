// The health check ports of services: one small HTTP server each, while the service has one.
//
// HP1. A port that cannot be opened is said once and tried again at the next sync; the other services are served.
import { createServer, type Server } from "node:http";
import type { Logger } from "@lenj/base";
import { answerServiceHealth, type ServiceHealth } from "../core/health-checks.js";

export class HealthPorts {
  readonly #servers = new Map<number, Server>();
  readonly #failed = new Set<number>();
  #health: ReadonlyMap<number, ServiceHealth> = new Map();

  constructor(
    readonly isProxyHealthy: () => boolean,
    readonly logger: Logger,
    readonly onFailure: (service: ServiceHealth, error: Error) => void,
  ) {}

  async sync(services: readonly ServiceHealth[]): Promise<void> {
    this.#health = new Map(services.map((service) => [service.port, service]));
    const gone = [...this.#servers.keys()].filter((port) => !this.#health.has(port));
    await Promise.all(gone.map((port) => this.#close(port)));
    for (const port of this.#failed) if (!this.#health.has(port)) this.#failed.delete(port);
    await Promise.all([...this.#health.values()].filter(({ port }) => !this.#servers.has(port)).map((service) => this.#open(service)));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#servers.keys()].map((port) => this.#close(port)));
  }

  async #open(service: ServiceHealth): Promise<void> {
    const { namespace, name, port } = service;
    const server = createServer((_request, response) => {
      const health = this.#health.get(port);
      if (health === undefined) {
        response.destroy();
        return;
      }
      const { status, headers, body } = answerServiceHealth(health, this.isProxyHealthy());
      response.writeHead(status, { ...headers, "Content-Length": Buffer.byteLength(body) }).end(body);
    });
    try {
      // Without an address: both families, as far as the kernel has them.
      await new Promise<void>((resolve, reject) => server.once("error", reject).listen(port, resolve));
      server.on("error", (error) => this.logger.warn("Service health check failed", { port, error }));
      this.#servers.set(port, server);
      this.#failed.delete(port);
    } catch (error) {
      if (this.#failed.has(port)) return;
      this.logger.error("Failed to start healthcheck", { service: `${namespace}/${name}`, port, error });
      this.onFailure(service, error as Error);
      this.#failed.add(port);
    }
  }

  #close(port: number): Promise<void> {
    const server = this.#servers.get(port);
    this.#servers.delete(port);
    return new Promise((resolve) => {
      if (server === undefined) return resolve();
      server.close(() => resolve());
      server.closeAllConnections();
    });
  }
}
