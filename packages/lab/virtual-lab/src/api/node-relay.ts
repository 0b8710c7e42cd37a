// An API server's requests to kubelets and pods: logs, exec, statistics and proxies. Faults apply when a request starts.

import { newBadRequest, newInternalError, newServiceUnavailable } from "@lenj/apimachinery";
import type { APIServerSettings, Relay, RelayOptions, RelayTarget } from "@lenj/apiserver/assembly";
import { messageOf } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import { type ExecRequest, readBody } from "@lenj/client/raw/transport";
import type { VirtualNode } from "@lenj/virtual-pods/virtual-node";
import type { Nodes } from "../nodes.js";
import type { Exchange, FramedExchange } from "./exchange.js";

type AskKubelet = NonNullable<APIServerSettings["askKubelet"]>;

const kubeletPort = 10_250;

export class NodeRelay implements Relay {
  /** `host` is undefined for the observer, which ignores partitions and only reads from kubelets. */
  constructor(
    readonly nodes: Nodes,
    readonly host: string | undefined,
  ) {}

  readonly askKubelet: AskKubelet = async (name) =>
    this.#kubeletAt(this.nodes.supervisor.node(name).address).usageDocument() as Awaited<ReturnType<AskKubelet>>;

  async request(exchange: Exchange, target: RelayTarget, { signal, refusal, unreachable }: RelayOptions): Promise<void> {
    if (target.port !== kubeletPort) return await this.#proxy(exchange as FramedExchange, target, signal);
    const response = await this.#kubeletAt(target.host, unreachable && ((why) => unreachable(target, why))).request(target.path, signal);
    if (refusal !== undefined && response.status >= 400) throw refusal(response.status, await readBody(response));
    const stream = exchange.startStream(response.status, response.headers);
    for await (const text of response.body) await stream.write(encodeUTF8(text));
    stream.end();
  }

  async upgrade(client: unknown, target: RelayTarget): Promise<void> {
    this.#refuseObserver();
    const exchange = client as FramedExchange;
    const { frames, signal } = exchange;
    const node = this.#kubeletAt(target.host);
    // The server has chosen the container: /exec/NAMESPACE/POD/CONTAINER?QUERY.
    const container = decodeURIComponent(target.path.split(/[/?]/)[4] ?? "");
    // Until then, an error can still be the response.
    const send = (frame: Parameters<typeof frames.offer>[0]): void => {
      if (!exchange.hasStarted) exchange.startStream(101, {});
      if (!frames.offer(frame)) exchange.abort();
    };
    try {
      const exec = exchange.request.exec as ExecRequest;
      send({ exitCode: await node.exec({ ...exec, container, signal, stdout: send, stderr: (stderr) => send({ stderr }) }) });
      frames.close();
    } catch (error) {
      throw newInternalError(error as Error);
    }
  }

  get(): Promise<never> {
    return Promise.reject(new Error("a virtual lab cannot call extension API servers"));
  }

  async resolveHost(host: string): Promise<readonly string[]> {
    return [host];
  }

  async #proxy(exchange: FramedExchange, { scheme, host, port, path }: RelayTarget, signal: AbortSignal): Promise<void> {
    this.#refuseObserver();
    const { method, body = "" } = exchange.request;
    const response = await this.nodes
      .fetch(`${scheme}://${host}:${port}${path}`, { method, body, signal, headers: exchange.headers() })
      .catch((error: unknown) => {
        throw newServiceUnavailable(`error trying to reach service: ${messageOf(error)}`);
      });
    await exchange.send(response.status, response.headers, response.body);
  }

  #refuseObserver(): void {
    if (this.host === undefined) throw newBadRequest("the observer is read-only");
  }

  #kubeletAt(address: string, failure?: (why: string) => Error): VirtualNode {
    const { supervisor, byName } = this.nodes;
    const unreachable = (reason: string): Error => {
      const why = `dial tcp ${address}:${kubeletPort}: ${reason}`;
      return failure?.(why) ?? newServiceUnavailable(`error trying to reach service: ${why}`);
    };
    const name = supervisor.hostAt(address) ?? "";
    const node = byName.get(name);
    if (node === undefined || !supervisor.isPoweredOn(name)) throw unreachable("connect: no route to host");
    const kubelet = supervisor.process(`${name}/kubelet`);
    if (kubelet.isPaused || (this.host !== undefined && !supervisor.network.areConnected(this.host, name)))
      throw unreachable("i/o timeout");
    if (!kubelet.isResponsive) throw unreachable("connect: connection refused");
    return node;
  }
}
