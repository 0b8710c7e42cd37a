// Steady requests to one Service, each on a connection of its own, so that each is balanced anew.
import { request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { type ApiClient, resources } from "@lenj/client";
import { connectInside } from "@lenj/lab/api/drivers/tunnels";
import type { ServiceProxy } from "@lenj/lab/api/lab-client";
import type { corev1 } from "@lenj/proto/k8s";
import type { RequestLoad } from "../experiment.js";
import type { RequestRecord } from "../record.js";

/** Requests in flight. Further ones are not sent, and count as failed. */
const openMax = 500;
const firstResponseMsMax = 120_000;
const retryMs = 250;

export interface RequestLoadOptions {
  readonly load: RequestLoad;
  /** The Service's cluster IP. */
  readonly address: string;
  readonly proxy: ServiceProxy;
}

export class Requests {
  readonly #calls: RequestRecord[] = [];
  readonly #open = new Set<Promise<void>>();
  #timer: NodeJS.Timeout | undefined;
  #succeededMs: number | undefined;

  constructor(readonly options: RequestLoadOptions) {}

  /** Waits until the Service responds. A status of 500 or above that is not expected means that it is still starting. Throws Error. */
  static async prepare(load: RequestLoad, client: ApiClient, proxy: ServiceProxy, signal: AbortSignal): Promise<Requests> {
    const about = `Service ${load.namespace}/${load.service}`;
    const { spec } = await client.get<corev1.Service>(resources.services, { namespace: load.namespace, name: load.service });
    const ports = (spec?.ports ?? []).map(({ port }) => port);
    const address = spec?.clusterIP || "None";
    if (address === "None") throw new Error(`${about} has no cluster IP to send requests to`);
    if (!ports.includes(load.port)) throw new Error(`${about} has no port ${load.port}. Set \`port\` to one of ${ports.join(", ")}.`);
    const deadlineMs = performance.now() + firstResponseMsMax;
    for (;;) {
      try {
        const status = await requestOnce({ load, address, proxy });
        if (status < 500 || isExpected(status, load)) return new Requests({ load, address, proxy });
        throw new Error(`status ${status}`);
      } catch (error) {
        if (performance.now() > deadlineMs)
          throw new Error(`${about} does not respond before any fault: ${(error as Error).message}`, { cause: error });
        await sleep(retryMs, undefined, { signal });
      }
    }
  }

  get name(): string {
    return `${this.options.load.namespace}/${this.options.load.service}`;
  }

  /** When the latest successful request ended. */
  get succeededMs(): number | undefined {
    return this.#succeededMs;
  }

  start(nowMs: () => number): void {
    const { load } = this.options;
    const send = (): void => {
      const atMs = nowMs();
      const record = (error?: string): void => {
        this.#calls.push({ atMs, tookMs: nowMs() - atMs, ...(error !== undefined && { error }) });
        if (error === undefined) this.#succeededMs = nowMs();
      };
      if (this.#open.size >= openMax) return record(`not sent: ${openMax} earlier requests have no response yet`);
      const call = requestOnce(this.options)
        .then(
          (status) => record(isExpected(status, load) ? undefined : `status ${status}`),
          (error: Error) => record(error.message),
        )
        .finally(() => this.#open.delete(call));
      this.#open.add(call);
    };
    this.#timer = setInterval(send, 1_000 / load.perSecond);
    send();
  }

  /** Resolves with all requests when the last one is over. */
  async finish(): Promise<RequestRecord[]> {
    clearInterval(this.#timer);
    await Promise.all(this.#open);
    return this.#calls.sort((a, b) => a.atMs - b.atMs);
  }
}

const isExpected = (status: number, { statuses }: RequestLoad): boolean => statuses?.includes(status) ?? (status >= 200 && status < 400);

/** Resolves with the status of a complete response. Rejects with what a user of the Service would see. */
async function requestOnce({ load, address, proxy }: RequestLoadOptions): Promise<number> {
  const late = AbortSignal.timeout(load.timeoutMs);
  try {
    const socket = await connectInside(proxy.server, `${address}:${load.port}`, late);
    return await new Promise<number>((resolve, reject) => {
      const call = request({
        createConnection: () => socket,
        path: load.path,
        headers: { host: load.service, connection: "close" },
        signal: late,
      });
      call.once("error", reject);
      call.once("response", (response) => {
        response.resume().once("error", reject);
        response.once("end", () => resolve(response.statusCode ?? 0));
      });
      call.end();
    });
  } catch (error) {
    if (late.aborted) throw new Error(`no response within ${load.timeoutMs / 1_000} s`, { cause: error });
    throw error;
  }
}
