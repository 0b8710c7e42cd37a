// The plan for one regular container or started sidecar (plan.ts).
import type { corev1 } from "@lenj/proto/k8s";
import { type ContainerRecord, latestContainer } from "../../cri/core/runtime-state.js";
import { isMadeFrom } from "./container-hash.js";
import { type ContainerRole, restartsAfterKill, shouldStart } from "./containers.js";
import type { KillStep, PlanDraft, PlanInput } from "./plan-draft.js";
import { restartsToResize } from "./resize.js";

/** Start, restart, kill or keep one regular container or an already started sidecar. */
export function planContainer(draft: PlanDraft, role: ContainerRole, container: corev1.Container): void {
  const { pod, runtime } = draft.input;
  const latest = latestContainer(runtime, container.name);
  if (latest === undefined || latest.state !== "running") {
    if (!shouldStart(pod, container, latest)) return;
    if (latest?.state === "unknown") {
      draft.kill.push({
        containerID: latest.id,
        name: container.name,
        reason: "unknown",
        because: `Container is in ${JSON.stringify("unknown")} state, try killing it before restart`,
      });
    }
    draft.wantStart(role, container, latest === undefined ? "it is not there" : `it is ${latest.state}`);
    return;
  }
  const fault = faultOf(draft.input, container, latest);
  if (fault === undefined) {
    draft.kept += 1;
    return;
  }
  const isWanted = fault.reason === "changed" || fault.reason === "resize";
  const restart = isWanted || restartsAfterKill(pod, container);
  const isSidecar = role === "sidecar" && fault.reason !== "resize";
  const sequel = restart && role === "app" && fault.reason !== "resize" ? ", will be restarted" : "";
  const because = `${isSidecar ? "Init container" : "Container"} ${container.name} ${fault.because}${sequel}`;
  draft.kill.push({ containerID: latest.id, name: container.name, reason: fault.reason, because });
  if (restart) draft.wantStart(role, container, because);
}

function faultOf(
  input: PlanInput,
  container: corev1.Container,
  running: ContainerRecord,
): Pick<KillStep, "reason" | "because"> | undefined {
  if (!isMadeFrom(running.hash, container)) return { reason: "changed", because: "definition changed" };
  if (input.findings.liveness(running.id) === "failure") return { reason: "liveness", because: "failed liveness probe" };
  if (input.findings.startup(running.id) === "failure") return { reason: "startup", because: "failed startup probe" };
  if (input.applied !== undefined && restartsToResize(container, input.applied, input.pod))
    return { reason: "resize", because: "resize requires restart" };
  return undefined;
}
