import { abortable, cut } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { fetchTargets } from "../api/targets.js";
import { nameOf } from "../api/workloads.js";
import { quote, UsageError, unsupported } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import type { Subcommand } from "../cli/subcommand.js";
import { findPods } from "./containers.js";

export const portForward: Subcommand = {
  name: "port-forward",
  usage: "POD | TYPE/NAME [LOCAL_PORT:]REMOTE_PORT...",
  summary: "Forward local ports to a pod, until it is interrupted",
  flags: { "--pod-running-timeout=DURATION": "how long to wait until TYPE/NAME has a pod (default 20s)" },
  async run(call) {
    const { forwardPort } = call.session;
    if (forwardPort === undefined) throw unsupported('the command "port-forward" outside the playground');
    const [subject = "", ...pairs] = call.args;
    if (pairs.length === 0) throw new UsageError("TYPE/NAME and list of ports are required for port-forward");
    const [owner] = await fetchTargets<corev1.Service>(call, subject.includes("/") ? [subject] : ["pods", subject]);
    const [pod] = owner === undefined ? [] : await findPods(call, subject);
    if (owner === undefined || pod === undefined) return;
    const ports = pairs.map((pair) => resolvePorts(pair, pod, owner.object.kind === "Service" ? owner.object : undefined));
    if (pod.status?.phase !== "Running")
      throw new Error(`unable to forward port because pod is not running. Current status=${pod.status?.phase}`);
    await authorize(call, pod);
    const { signal } = call.io;
    await abortable(signal, (_resolve, reject) => {
      for (const [wanted, remotePort] of ports) {
        const localPort: number = forwardPort({
          pod,
          localPort: wanted,
          remotePort,
          signal,
          onConnection: () => call.print(`Handling connection for ${localPort}`),
          onError(reason) {
            call.warn(`an error occurred forwarding ${localPort} -> ${remotePort}: ${reason}`);
            reject(new Error("lost connection to pod"));
          },
        });
        call.print(`Forwarding from 127.0.0.1:${localPort} -> ${remotePort}`);
      }
    });
  },
};

function resolvePorts(pair: string, pod: corev1.Pod, service: corev1.Service | undefined): [local: number, remote: number] {
  const [local, remote = local] = cut(pair, ":");
  const containerPort = (port: string): number => {
    const named = pod.spec?.containers.flatMap(({ ports = [] }) => ports).find(({ name }) => name === port)?.containerPort;
    if (named === undefined && !/^\d+$/.test(port)) throw new Error(`Pod '${nameOf(pod)}' does not have a named port '${port}'`);
    return named ?? Number(port);
  };
  const servicePort = service?.spec?.ports?.find(({ name, port }) => name === remote || String(port) === remote);
  if (service !== undefined && servicePort === undefined)
    throw new Error(
      /^\d+$/.test(remote)
        ? `Service ${nameOf(service)} does not have a service port ${remote}`
        : `Service '${nameOf(service)}' does not have a named port '${remote}'`,
    );
  const target = containerPort(String(servicePort?.targetPort ?? remote));
  const localPort = local === remote ? (servicePort?.port ?? target) : Number(local);
  if (!/^\d+$/.test(String(localPort)) || Math.max(localPort, target) > 65_535 || target === 0)
    throw new Error(`invalid port format '${pair}'`);
  return [localPort, target];
}

/** The traffic does not pass through the API server, so its decision is requested here. */
async function authorize({ api, namespace }: Invocation, pod: corev1.Pod): Promise<void> {
  const resourceAttributes = { verb: "create", resource: "pods", subresource: "portforward", namespace, name: nameOf(pod) };
  const { status } = await api.json<{ status: { allowed: boolean } }>("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", {
    body: { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectAccessReview", spec: { resourceAttributes } },
  });
  if (!status.allowed)
    throw new Error(
      `error upgrading connection: pods ${quote(nameOf(pod))} is forbidden: the user cannot create resource "pods/portforward" in API group "" in the namespace ${quote(namespace)}`,
    );
}
