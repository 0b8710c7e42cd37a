// Steady requests to one Service, each on a connection of its own, so that each is balanced separately.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { RequestLoad } from "../experiment.js";
import { awaitBaseline, type BaselineOptions } from "./baseline.js";
import type { Checks } from "./checks.js";
import { checkStatus } from "./requests.js";
import type { SamplerOptions } from "./sampler.js";
import { retry, withTimeout } from "./waiting.js";

export const openRequestsMax = 500;
const ownGroups = /(^|\.)(k8s\.io|lenj\.dev|chaos-mesh\.org)$/;

/** A load's name identifies its series, so loads on one Service also have their port and path, and then their position. */
export function nameOfLoad(load: RequestLoad, all: readonly RequestLoad[]): string {
  const short = ({ namespace, service }: RequestLoad): string => `${namespace}/${service}`;
  const long = (one: RequestLoad): string => `${short(one)}:${one.port}${one.path}`;
  const unique = [short, long].find((nameOf) => all.every((other) => other === load || nameOf(other) !== nameOf(load)));
  return unique?.(load) ?? `${long(load)} (${all.indexOf(load) + 1})`;
}

/** Waits until a request succeeds. An operator may still have to create the Service. Throws Error. */
export async function prepareRequests(
  load: RequestLoad,
  seriesName: string,
  checks: Checks,
  baseline: BaselineOptions,
): Promise<SamplerOptions> {
  const { signal, withinMs, onWait } = baseline;
  const { client, clock, network } = checks.ports;
  const { namespace, service, statuses } = load;
  const name = `${namespace}/${service}`;
  const read = (): Promise<corev1.Service> => client.get<corev1.Service>(resources.services, { namespace, name: service });
  const { spec } = await read().catch(async () => {
    const mayHaveOperator = (await checks.ports.discover()).some(({ group }) => group.includes(".") && !ownGroups.test(group));
    return await retry(clock, mayHaveOperator ? withinMs : 0, signal, read, onWait);
  });
  const ports = (spec?.ports ?? []).map(({ port }) => port);
  if ((spec?.clusterIP || "None") === "None")
    throw new Error(`Service ${name} has no cluster IP to send requests to. Use an \`http\` probe.`);
  if (!ports.includes(load.port)) throw new Error(`Service ${name} has no port ${load.port}. Set \`port\` to one of ${ports.join(", ")}.`);
  if (spec?.internalTrafficPolicy === "Local")
    throw new Error(`Service ${name} has internalTrafficPolicy Local, and the load comes from no node. Use a \`run\` probe in a pod.`);
  const address = `${service}:${load.port}`;
  const request = (): Promise<void> =>
    withTimeout(clock, load.timeoutMs, signal, async (own) => {
      const { status } = await network.request(address, namespace, { url: `http://${service}`, path: load.path }, own);
      checkStatus(status, statuses);
    });
  await network.prepare(address);
  await awaitBaseline(request, (reason) => `Requests to ${name} fail before any fault: ${reason}`, {
    ...baseline,
    onWait: (reason, cause) => onWait?.(`requests to ${name} fail: ${reason}`, cause),
  });
  return {
    name: seriesName,
    everyMs: 1_000 / load.perSecond,
    openMax: openRequestsMax,
    isBalanced: true,
    attempt: request,
  };
}
