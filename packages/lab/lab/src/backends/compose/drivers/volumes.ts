// Asks the volume agents of the nodes (bin/node-agent.ts) for volatile volumes, and for cuts.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { KeyedLock } from "@lenj/base";
import type { Fault, PowerCut } from "@lenj/faults";
import { spareAll } from "../../drivers/node-volumes.js";
import { type Container, isNode } from "../status.js";
import { powerSocket, requestsFile, type VolumeRequests } from "../volume-protocol.js";
import type { ContainerEngine } from "./engine.js";

const [renewEveryMs, validMs, cutMsMax] = [60_000, 180_000, 60_000];
const relay = `process.stdin.pipe(net.connect("${powerSocket}")).on("close", () => process.stdin.destroy()).pipe(process.stdout)`;

interface Agent {
  /** Resolves with the reason if it cannot cut. */
  powerOff(fault: Fault<"power-off">): Promise<PowerCut | string>;
}

export class ContainerVolumes {
  readonly #requests = new Set<{ readonly namespace: string }>();
  readonly #connecting = new Set<Promise<Agent>>();
  readonly #cuts = new Map<string, PowerCut>();
  readonly #lock = new KeyedLock();

  constructor(private readonly engine: ContainerEngine) {}

  async request(namespace: string): Promise<() => void> {
    const request = { namespace };
    this.#requests.add(request);
    await this.#publish();
    const renewal = setInterval(() => void this.#publish(), renewEveryMs).unref();
    return () => {
      clearInterval(renewal);
      this.#requests.delete(request);
      void this.#publish();
    };
  }

  /** Kill the container afterwards. Nodes that lose power together wait for each other's connection, which takes long. */
  async powerOff(fault: Fault<"power-off">, container: Promise<Container>): Promise<void> {
    const connecting = container.then(connect);
    this.#connecting.add(connecting);
    const agent = await connecting.finally(() => this.#connecting.delete(connecting));
    while (this.#connecting.size > 0) await Promise.allSettled(this.#connecting);
    const cut = await agent.powerOff(fault);
    this.#cuts.set(fault.target, typeof cut === "string" ? { seed: 0, volumes: [spareAll(fault.target, cut)] } : cut);
  }

  takeCut({ target, graceful, keepCache }: Fault<"power-off">): PowerCut | undefined {
    const cut = this.#cuts.get(target) ?? { seed: 0, volumes: [] };
    this.#cuts.delete(target);
    return graceful || keepCache ? undefined : cut;
  }

  /** A node that misses a request reports its volumes as spared. */
  #publish(): Promise<unknown> {
    return this.#lock.run("", async () => {
      const nodes = (await this.engine.containers().catch(() => [])).filter(isNode);
      const requests: VolumeRequests = { namespaces: [...this.#requests].map(({ namespace }) => namespace), untilMs: Date.now() + validMs };
      await Promise.allSettled(nodes.map((node) => this.engine.writeFile(node, requestsFile, JSON.stringify(requests))));
    });
  }
}

async function connect({ Id, State }: Container): Promise<Agent> {
  if (State.Status !== "running") return { powerOff: async () => `its container was ${State.Status}` };
  const child = spawn("docker", ["exec", "--interactive", Id, "node", "-e", relay], { windowsHide: true, timeout: cutMsMax });
  // The missing lines report it.
  child.on("error", () => {}).stdin.on("error", () => {});
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  if ((await lines.next()).value !== "") return { powerOff: async () => "its volume agent does not run" };
  return {
    async powerOff(fault) {
      child.stdin.write(`${JSON.stringify(fault)}\n`);
      const { value, done } = await lines.next();
      child.stdin.end();
      return done ? "the cut failed: its volume agent did not respond" : (JSON.parse(value) as PowerCut);
    },
  };
}
