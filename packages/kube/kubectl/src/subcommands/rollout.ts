// The rollout commands other than status. A revision is a ReplicaSet of a Deployment, or else a ControllerRevision.
import { formatTime, type JSONObject } from "@lenj/apimachinery";
import { type KubeObject, qualifiedResource, resources } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { isEqual } from "../api/create-patch.js";
import { groupKind } from "../api/resource-types.js";
import { fetchTargets, type Target } from "../api/targets.js";
import { listControlled, type Workload, withoutTemplateHash } from "../api/workloads.js";
import { lastAppliedAnnotation, modify } from "../api/write.js";
import { failedTo } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { dryRunFlag, fileFlags, outputFlags, type Subcommand, selectorFlag } from "../cli/subcommand.js";
import { render } from "../describe/lines.js";
import { describeTemplate } from "../describe/pod.js";
import { sortBy } from "../print/order.js";
import { patchLocally } from "./patch.js";

interface Revision {
  readonly number: number;
  readonly annotations: Readonly<Record<string, string>>;
  readonly template: corev1.PodTemplateSpec | undefined;
}

const rollingKinds = ["Deployment.apps", "DaemonSet.apps", "StatefulSet.apps"];
const changeCause = "kubernetes.io/change-cause";

function rollout(definition: Omit<Subcommand, "run">, visit: (call: Invocation, target: Target<Workload>) => Promise<void>): Subcommand {
  return {
    ...definition,
    usage: "TYPE/NAME",
    flags: { ...definition.flags, ...fileFlags, ...selectorFlag },
    run: async (call) => call.each(await fetchTargets<Workload>(call, call.args, true), (target) => visit(call, target)),
  };
}

export const rolloutCommands = [
  rollout(
    { name: "rollout history", summary: "List the revisions", flags: { "--revision=N": "show the pod template of one revision" } },
    history,
  ),
  rollout(
    {
      name: "rollout undo",
      summary: "Roll back to an earlier revision",
      manager: "kubectl",
      flags: { "--to-revision=N": "revision (default: the previous one)", ...dryRunFlag },
    },
    undo,
  ),
  rollout({ name: "rollout restart", summary: "Replace all pods in a rolling update", flags: outputFlags }, restart),
  rollout({ name: "rollout pause", summary: "Stop rolling out changes of a Deployment", flags: outputFlags }, (call, target) =>
    setPaused(call, target, true),
  ),
  rollout({ name: "rollout resume", summary: "Resume a paused Deployment", flags: outputFlags }, (call, target) =>
    setPaused(call, target, false),
  ),
];

async function revisionsOf(call: Invocation, { type, object }: Target): Promise<Revision[]> {
  if (!rollingKinds.includes(groupKind(type))) throw new Error(`a ${groupKind(type)} has no revisions`);
  const revisions =
    type.kind === "Deployment"
      ? (await listControlled<appsv1.ReplicaSet>(call, object, resources.replicaSets)).map(({ metadata, spec }) => ({
          number: Number(metadata?.annotations?.["deployment.kubernetes.io/revision"] ?? 0),
          annotations: metadata?.annotations ?? {},
          template: spec?.template,
        }))
      : (await listControlled<appsv1.ControllerRevision>(call, object, resources.controllerRevisions)).map(
          ({ metadata, revision, data }) => ({
            number: revision,
            annotations: metadata?.annotations ?? {},
            template: (patchLocally(object, "strategic", data as JSONObject) as Workload).spec?.template,
          }),
        );
  return sortBy(revisions, ({ number }) => number);
}

async function history(call: Invocation, target: Target): Promise<void> {
  const revisions = await revisionsOf(call, target);
  const wanted = call.flags.integer("revision");
  if (!wanted) {
    const rows = revisions.map(({ number, annotations }) => `${number}\t${annotations[changeCause] || "<none>"}`);
    return call.report(target.object, `\n${rows.length === 0 ? "No rollout history found." : render(["REVISION\tCHANGE-CAUSE", rows])}`);
  }
  const { template, annotations } = revisions.find(({ number }) => number === wanted) ?? {};
  if (template === undefined) throw new Error("unable to find the specified revision");
  const cause = annotations?.[changeCause];
  if (cause && target.type.kind === "Deployment") annotate(template, changeCause, cause);
  call.report(target.object, `with revision #${wanted}\n${render(describeTemplate(template), false)}`);
}

async function undo(call: Invocation, target: Target<Workload>): Promise<void> {
  const { object } = target;
  const isDeployment = object.kind === "Deployment";
  const revisions = await revisionsOf(call, target);
  const wanted = call.flags.integer("to-revision");
  const revision = wanted ? revisions.find(({ number }) => number === wanted) : revisions.at(-2);
  if (revision === undefined && wanted) throw new Error(`unable to find specified revision ${wanted} in history`);
  if (revision === undefined)
    throw new Error(isDeployment ? `no rollout history found for deployment "${target.name}"` : "no last revision to roll back to");
  if (call.dryRun === "client")
    return call.report(object, `${isDeployment ? "" : "will roll back to "}${render(describeTemplate(revision.template), false)}`);
  if (object.spec?.paused)
    throw new Error("you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try again");
  const template = withoutTemplateHash(revision.template);
  if (isEqual(template, object.spec?.template))
    return call.report(object, `skipped rollback (current template already matches revision ${revision.number})`);
  const patch: object[] = [{ op: "replace", path: "/spec/template", value: template }];
  if (isDeployment) patch.push({ op: "add", path: "/metadata/annotations", value: restoredAnnotations(object, revision) });
  call.report(await call.api.patch(target, "json", patch, call.writeQuery), "rolled back");
}

/** The user's annotations return with the revision. Those of the controller and of apply stay. */
function restoredAnnotations(deployment: KubeObject, revision: Revision): Record<string, string> {
  const stays = ([key]: [string, string]): boolean => key === lastAppliedAnnotation || key.startsWith("deployment.kubernetes.io/");
  return Object.fromEntries([
    ...Object.entries(deployment.metadata?.annotations ?? {}).filter(stays),
    ...Object.entries(revision.annotations).filter((entry) => !stays(entry)),
  ]);
}

async function restart(call: Invocation, target: Target<Workload>): Promise<void> {
  if (!rollingKinds.includes(groupKind(target.type))) throw refusal(target, "restarting is not supported");
  if (target.object.spec?.paused) throw refusal(target, "can't restart paused deployment (run rollout resume first)");
  const now = formatTime(call.io.clock.wallMs());
  const restarted = await modify(call, target, ({ spec }) =>
    annotate(spec?.template ?? {}, "kubectl.kubernetes.io/restartedAt", now),
  ).catch(failedTo("failed to patch:"));
  if (restarted === undefined)
    throw new Error(
      `failed to create patch for ${target.name}: if restart has already been triggered within the past second, please wait before attempting to trigger another`,
    );
  call.report(restarted, "restarted");
}

async function setPaused(call: Invocation, target: Target<Workload>, isPaused: boolean): Promise<void> {
  if (target.type.kind !== "Deployment") throw refusal(target, `${isPaused ? "pausing" : "resuming"} is not supported`);
  const changed = await modify(call, target, ({ spec = {} }) => Object.assign(spec, { paused: isPaused || undefined })).catch(
    failedTo("failed to patch:"),
  );
  if (changed === undefined) throw refusal(target, isPaused ? "is already paused" : "is not paused");
  call.report(changed, isPaused ? "paused" : "resumed");
}

function annotate(template: corev1.PodTemplateSpec, key: string, value: string): void {
  template.metadata = { ...template.metadata, annotations: { ...template.metadata?.annotations, [key]: value } };
}

function refusal({ type, name }: Target, problem: string): Error {
  return new Error(`${qualifiedResource(type)} "${name}" ${problem}`);
}
