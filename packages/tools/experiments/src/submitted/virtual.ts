// Submitted experiments on a virtual lab, whose network carries only HTTP.
import type { Clock } from "@lenj/base";
import type { Network } from "../run/ports.js";
import { type HTTPResponse, methodOf } from "../run/requests.js";
import { ServiceNames } from "../run/service-names.js";
import { PermanentError } from "../run/waiting.js";
import type { SubmissionAccess } from "./ports.js";
import { SubmittedRuns } from "./runs.js";
import type { ExampleFiles } from "./submission.js";

/** The part of a VirtualLab that experiments use. */
interface Simulation {
  readonly clock: Clock;
  readonly user: Pick<SubmissionAccess, "client" | "transport" | "lab">;
  fetch(
    url: string,
    options: { method: string; headers: Record<string, string>; body: string; signal: AbortSignal },
  ): Promise<HTTPResponse>;
}

export function createVirtualRuns(simulation: Simulation, examples: ExampleFiles): SubmittedRuns {
  const { clock, user } = simulation;
  const limits = ["real containers, disks and networks (this lab is simulated, and so are its latencies)"];
  return new SubmittedRuns({ ...user, clock, examples, limits, openNetwork: () => networkOf(simulation) });
}

function networkOf(simulation: Simulation): Network {
  const names = new ServiceNames({ client: simulation.user.client, clock: simulation.clock });
  const turns = new Map<string, number>();
  return {
    prepare: async () => {},
    request: async (address, namespace, request, signal) => {
      const [name = "", port] = address.split(":");
      const { protocol, host, pathname, search } = new URL(request.url);
      const addresses = await names.resolve(name, namespace);
      const turn = turns.get(request.url) ?? 0;
      turns.set(request.url, turn + 1);
      const url = `${protocol}//${addresses[turn % addresses.length]}:${port}${request.path ?? pathname + search}`;
      return await simulation.fetch(url, {
        method: methodOf(request),
        headers: { host, ...request.headers },
        body: request.send ?? "",
        signal,
      });
    },
    checkPort: ({ type }) => Promise.reject(new PermanentError(`a ${type} check needs a real lab. Use an http check here.`)),
    close: async () => {},
  };
}
