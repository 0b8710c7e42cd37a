// The run's end of the channel to a built-in client. It tells the client the members, and opens ports that lead to them.
//
// Owns:  a watch of the members' pods. Without the API server, their last addresses stay.
import type { ChildProcess } from "node:child_process";
import { messageOf, SystemClock, SystemRandom } from "@lenj/base";
import { type ApiClient, InformerFactory, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { ClientLoad } from "../experiment.js";
import type { ClientMessage, Destination, RunMessage } from "../stores/store.js";
import type { ClusterNetwork } from "./cluster-network.js";

export class StoreLink {
  readonly #pods = new Map<string, corev1.Pod>();
  /** Why the faults cannot begin yet, or "". */
  obstacle: string;
  /** Each time that another member has said that it leads the others, by `performance.now()`. */
  readonly leaders: { readonly member: string; readonly atMs: number }[] = [];

  constructor(
    private readonly child: ChildProcess,
    private readonly load: ClientLoad,
    client: ApiClient,
    private readonly network: ClusterNetwork,
  ) {
    const { namespace, store } = load;
    this.obstacle = store?.members === undefined ? "" : "the members have not been read yet";
    child.on("message", (message: ClientMessage) => {
      if ("obstacle" in message) this.obstacle = message.obstacle;
      else if ("leader" in message) this.#onLeader(message.leader);
      else
        this.#forward(message.destination).then(
          (address) => this.send({ destination: message.destination, port: Number(address.split(":")[1]) }),
          (error: unknown) => (this.obstacle = messageOf(error)),
        );
    });
    if (store?.members === undefined) return;
    const informers = new InformerFactory({ client, clock: new SystemClock(), random: new SystemRandom() });
    const update = (pod: corev1.Pod, exists = true): void => {
      const name = pod.metadata?.name ?? "";
      if (exists && !["Succeeded", "Failed"].includes(pod.status?.phase ?? "")) this.#pods.set(name, pod);
      else this.#pods.delete(name);
      this.send({ members: [...this.#pods.keys()].sort() });
    };
    informers
      .informer<corev1.Pod>(resources.pods, { namespace, labelSelector: store.members })
      .addHandler({ onAdd: (pod) => update(pod), onUpdate: (_, pod) => update(pod), onDelete: (pod) => update(pod, false) });
    informers.start();
    child.once("close", () => void informers.close());
  }

  /** A client that has exited is reported by its exit. */
  send(message: RunMessage): void {
    this.child.send(message, () => {});
  }

  #onLeader(member: string): void {
    if (member !== this.leaders.at(-1)?.member) this.leaders.push({ member, atMs: performance.now() });
  }

  #forward(destination: Destination): Promise<string> {
    if ("host" in destination) return this.network.forward(`${destination.host}:${destination.port}`, this.load.namespace);
    return this.network.forwardFromNode(() => {
      const { spec, status } = this.#pods.get(destination.member) ?? {};
      if (status?.podIP === undefined) throw new Error("the pod has no address");
      return { address: `${status.podIP}:${destination.port}`, node: spec?.nodeName ?? "" };
    });
  }
}
