// A process that works on what the api-servers have: controllers, scheduler, kubelet.

import type { ControllerPorts } from "@lenj/cluster/control-plane";
import type { SkewedClock } from "@lenj/virtual-world";
import { ClientLink, type LinkFaults, noLinkFaults } from "./client-link.js";
import type { Environment } from "./environment.js";
import { Host } from "./host.js";

export interface Program {
  /** Resolves when it cannot go on. */
  readonly failed?: Promise<Error>;
  close?(): Promise<void>;
}

export class ComponentHost extends Host {
  readonly faults: LinkFaults = noLinkFaults();
  link: ClientLink | undefined;

  constructor(
    env: Environment,
    name: string,
    readonly user: string,
    readonly run: (ports: ControllerPorts, identity: string) => Program | Promise<Program>,
  ) {
    super(env, name);
  }

  protected boot(clock: SkewedClock): void {
    const { env, process, user } = this;
    const link = new ClientLink(env, process, user, this.faults);
    this.link = link;
    const ports: ControllerPorts = {
      client: env.bug?.clientOf?.(link, user, env) ?? link,
      discovery: link,
      clock,
      random: env.newRandom(),
      logger: env.chronicle.loggerOf(this.name),
    };
    const end = (error: Error): void => this.exit(process, error);
    new Promise<Program>((resolve) => resolve(this.run(ports, this.identity))).then((program) => {
      this.keep(program);
      void program.failed?.then(end);
    }, end);
  }
}
