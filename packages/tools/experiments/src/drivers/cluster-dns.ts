// A stub resolver for a lab's cluster DNS, over TCP and without a cache. Source: resolv.conf(5), RFC 7766.
import type { Duplex } from "node:stream";
import { addressPlan } from "@lenj/lab";
import { type Answer, type Question, RECURSION_DESIRED, streamDecode, streamEncode } from "dns-packet";

const lengthBytes = 2;

export class ClusterDNS {
  #domain: string | undefined;

  /** `server` is the cluster IP of the DNS Service. The connection ends when `signal` aborts. */
  constructor(
    readonly server: string,
    readonly connect: (address: string, signal: AbortSignal) => Promise<Duplex>,
  ) {}

  /** The IPv4 addresses of `host`, by the search path of a pod in `namespace`. */
  async resolve(host: string, namespace: string, signal: AbortSignal): Promise<readonly string[]> {
    try {
      this.#domain ??= await this.#findDomain(signal);
      const searched = [`${namespace}.svc.${this.#domain}`, `svc.${this.#domain}`, this.#domain].map((suffix) => `${host}.${suffix}`);
      for (const name of host.endsWith(".") ? [host] : [...searched, host]) {
        const addresses = (await this.#ask({ name, type: "A" }, signal)).flatMap((answer) => (answer.type === "A" ? [answer.data] : []));
        if (addresses.length > 0) return addresses;
      }
    } catch (cause) {
      throw new Error(`cannot resolve ${host}: cluster DNS does not respond (${(cause as Error).message})`, { cause });
    }
    throw new Error(`cannot resolve ${host} in namespace ${namespace}: no such Service or endpoint`);
  }

  /** From the name of the DNS Service itself. */
  async #findDomain(signal: AbortSignal): Promise<string> {
    const name = `${this.server.split(".").reverse().join(".")}.in-addr.arpa`;
    const [answer] = await this.#ask({ name, type: "PTR" }, signal);
    return (answer?.type === "PTR" && /\.svc\.(.+)/.exec(answer.data)?.[1]) || addressPlan.clusterDomain;
  }

  async #ask(question: Question, signal: AbortSignal): Promise<readonly Answer[]> {
    const socket = await this.connect(`${this.server}:53`, signal);
    socket.write(streamEncode({ type: "query", id: 1, flags: RECURSION_DESIRED, questions: [question] }));
    let received = Buffer.alloc(0);
    // Leaving the loop destroys the socket.
    for await (const chunk of socket) {
      received = Buffer.concat([received, chunk]);
      if (received.length >= lengthBytes && received.length >= lengthBytes + received.readUInt16BE())
        return streamDecode(received).answers ?? [];
    }
    throw new Error("the connection was closed");
  }
}
