// Tells the failure of a command in a pod from a failure to run it there, by exit codes and the pod's status. No message decides that.
import { messageOf } from "@lenj/base";
import { isNotFound, resources, type ServedResource } from "@lenj/client";
import { parsePodTarget } from "@lenj/faults";
import { annotatedContainer, healthiestFirst, nameOf, selectorOf } from "@lenj/kubectl/api/workloads";
import type { corev1 } from "@lenj/proto/k8s";
import type { Check } from "../experiment.js";
import { CommandError, describeEnd, type RunPorts } from "./ports.js";
import { findCause, TimeoutError, withTimeout } from "./waiting.js";

export class UnobservedError extends Error {}
/** A named pod that is down has failed its check. One pod of a workload or a selection may go while the others serve. */
class PodDownError extends Error {}

type Ports = Pick<RunPorts, "client" | "clock" | "exec" | "lab" | "readPath">;
type FindResource = (kind: string) => Promise<ServedResource>;

interface Place {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly isNamed: boolean;
}

const outputLengthMax = 16 * 2 ** 20;
/** 128 + SIGKILL: its container has ended. */
const killedCode = 137;

const endOf = (error: Error): CommandError["end"] | undefined => findCause(error, CommandError)?.end;
/** Also on the host. A shell exits with 126 or 127 for a command that it cannot run. */
export const isStartFailure = (error: Error): boolean => ["not-started", 126, 127].includes(endOf(error) ?? 0);
export const hasExited = (error: Error): boolean => !isStartFailure(error) && typeof endOf(error) === "number";

async function findPlace(check: Check<"run">, { client, lab }: Ports, findResource: FindResource, signal: AbortSignal): Promise<Place> {
  const get = (target: { namespace: string; name: string }): Promise<corev1.Pod> => client.get(resources.pods, target, { signal });
  const placeIn = (pod: corev1.Pod | undefined, namespace: string, isNamed: boolean): Place => {
    if (pod === undefined) throw new Error(`${check.in} has no pod`);
    const container = check.container ?? annotatedContainer(pod) ?? pod.spec?.containers[0]?.name ?? "";
    return { namespace, pod: nameOf(pod), container, isNamed };
  };
  const { namespace, in: given = "" } = check;
  if (typeof given !== "string") {
    const { namespace = "", name = "" } = parsePodTarget((await lab.selectPods(given))[0] ?? "") ?? {};
    return placeIn(await get({ namespace, name }), namespace, false);
  }
  const [kind = "", name = ""] = given.split("/");
  const resource = await findResource(kind.toLowerCase());
  if (resource.kind === "Pod") {
    const pod = await get({ namespace, name }).catch((error: Error) => {
      throw isNotFound(error) ? new PodDownError(error.message) : error;
    });
    return placeIn(pod, namespace, true);
  }
  const labelSelector = selectorOf(await client.get(resource, { namespace, name }, { signal }));
  return placeIn(healthiestFirst((await client.list(resources.pods, { namespace, labelSelector, signal })).items)[0], namespace, false);
}

async function isDown({ namespace, pod: name, container }: Place, { client }: Ports, signal: AbortSignal): Promise<boolean> {
  try {
    const { spec, status } = await client.get<corev1.Pod>(resources.pods, { namespace, name }, { signal });
    const named = ({ name }: { name?: string | undefined }): boolean => name === container;
    const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
    // A container that the pod does not have is the check's mistake.
    return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(named) && statuses.find(named)?.state?.running === undefined;
  } catch (error) {
    if (isNotFound(error)) return true;
    throw error;
  }
}

/** An image may lack `true`, but its log passes through the same kubelet and runtime. */
async function reach({ namespace, pod, container }: Place, ports: Ports, signal: AbortSignal): Promise<unknown> {
  const ignore = (): void => {};
  return await ports
    .exec({ namespace, pod, container, command: ["true"], stdout: ignore, stderr: ignore, signal })
    .catch(() =>
      ports.readPath(`/api/v1/namespaces/${namespace}/pods/${pod}/log?container=${encodeURIComponent(container)}&tailLines=0`, signal),
    );
}

async function execute(command: readonly string[], place: Place, ports: Ports, signal: AbortSignal): Promise<string> {
  let [output, errors] = ["", ""];
  const stdout = (text: string): void => {
    if (output.length < outputLengthMax) output += text;
  };
  const stderr = (text: string): void => {
    if (errors.length < outputLengthMax) errors += text;
  };
  const { isNamed, ...container } = place;
  const code = await ports.exec({ ...container, command, stdout, stderr, signal }).catch(async (cause: Error) => {
    if (!(await isDown(place, ports, signal))) throw new CommandError("not-started", cause.message);
    throw isNamed ? new PodDownError(cause.message) : cause;
  });
  if (code === 0) return output;
  const message = describeEnd(`exit code ${code}`, errors);
  throw code === killedCode && !isNamed ? new Error(message) : new CommandError(code, message);
}

/** Returns the output. Halfway to the timeout, a second request shows whether the pod can be reached at all. */
export async function runInPod(check: Check<"run">, ports: Ports, findResource: FindResource, signal: AbortSignal): Promise<string> {
  let isReachable = false;
  const run = (own: AbortSignal): Promise<string> => {
    const found = findPlace(check, ports, findResource, own);
    const timer = ports.clock.after(check.timeoutMs / 2, () => {
      found
        .then((place) => reach(place, ports, own))
        .then(
          () => (isReachable = true),
          () => {},
        );
    });
    return found.then((place) => execute(check.argv, place, ports, own)).finally(() => timer.cancel());
  };
  return await withTimeout(ports.clock, check.timeoutMs, signal, run).catch((error: Error) => {
    if (signal.aborted || error instanceof PodDownError || typeof endOf(error) === "number") throw error;
    if (!(error instanceof TimeoutError)) throw new UnobservedError(messageOf(error), { cause: error });
    throw isReachable ? error : new UnobservedError(`${error.message}, and the pod could not be reached`, { cause: error });
  });
}
