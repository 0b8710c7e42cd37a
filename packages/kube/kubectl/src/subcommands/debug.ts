// Source of the profiles: KEP-1441, "kubectl debug".
import { cloneJSON } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { createPatch } from "../api/create-patch.js";
import { fetchTargets, type Target } from "../api/targets.js";
import { nameOf } from "../api/workloads.js";
import { createGenerated } from "../api/write.js";
import { quote } from "../cli/errors.js";
import { parsePairs } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import type { Subcommand } from "../cli/subcommand.js";
import { attachToNew, shellOf } from "./attach.js";
import { containerSpecFlags, generateContainer } from "./run.js";

const profiles: Readonly<Record<string, corev1.SecurityContext | undefined>> = {
  legacy: undefined,
  general: { capabilities: { add: ["SYS_PTRACE"] } },
  baseline: undefined,
  restricted: {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  },
  netadmin: { capabilities: { add: ["NET_ADMIN", "NET_RAW"] } },
  sysadmin: { privileged: true },
};

const newContainerFields = { resources: {}, terminationMessagePolicy: "File" } as const;

export const debug: Subcommand = {
  name: "debug",
  usage: "POD | node/NAME [-- COMMAND...]",
  summary: "Add an ephemeral container to a pod, or debug a copy of it or a node",
  manager: "kubectl",
  flags: {
    ...containerSpecFlags,
    "-c, --container=NAME": "name of the debug container",
    "--target=NAME": "container whose processes to share",
    "--profile=NAME": Object.keys(profiles).join(", "),
    "--copy-to=NAME": "create a copy of the pod",
    "--share-processes": "share processes in the copy (default true)",
    "--set-image=CONTAINER=IMAGE,...": "change images in the copy",
    "--same-node": "keep the copy on the pod's node",
  },
  async run(call) {
    const { flags } = call;
    const [subject = ""] = call.args;
    const profile = flags.choice("profile", Object.keys(profiles)) ?? "legacy";
    const isCopy = flags.has("copy-to");
    if (!isCopy && flags.has("set-image")) throw new Error("--set-image may only be used with --copy-to.");
    if (!isCopy && !flags.has("image")) throw new Error("you must specify --image when not using --copy-to.");
    if (isCopy && flags.has("target")) throw new Error("--target is incompatible with --copy-to. Use --share-processes instead.");
    if (flags.has("target"))
      inform(
        call,
        `Targeting container ${quote(flags.require("target"))}. If you don't see processes from this container it may be because the container runtime doesn't support this feature.`,
      );
    if (profile === "legacy")
      call.warn(
        '--profile=legacy is deprecated and will be removed in the future. It is recommended to explicitly specify a profile, for example "--profile=general".',
      );
    const [target] = await fetchTargets<corev1.Pod>(call, subject.includes("/") ? [subject] : ["pods", subject]);
    if (target === undefined) return 1;
    const { kind, spec } = target.object;
    if (kind !== "Pod" && kind !== "Node") throw new Error(`${kind} is not supported by debug. Name a pod or a node.`);
    const suffix = Math.floor(call.io.clock.wallMs() + (spec?.ephemeralContainers?.length ?? 0))
      .toString(36)
      .slice(-5);
    const name = flags.text("container") ?? (kind === "Node" ? "debugger" : `debugger-${suffix}`);
    if (kind === "Pod" && flags.has("image") && !flags.has("container")) inform(call, `Defaulting debug container name to ${name}.`);
    const words = [...call.args.slice(1), ...flags.trailing];
    const container: corev1.Container = {
      ...generateContainer(call, name),
      command: words.length > 0 ? words : undefined,
      stdin: flags.is("stdin") || undefined,
      tty: flags.is("tty") || undefined,
      securityContext: profiles[profile],
    };
    const pod = await (kind === "Node" ? debugNode : isCopy ? debugCopy : addEphemeral)(call, target, container, profile);
    const isAttached = flags.is("attach", flags.is("stdin")) && (flags.has("image") || flags.has("container"));
    return isAttached ? attachToNew(call, pod, name, shellOf(call, words)) : 0;
  },
};

type Mode = (call: Invocation, target: Target<corev1.Pod>, container: corev1.Container, profile: string) => Promise<corev1.Pod>;

function inform(call: Invocation, line: string): void {
  if (!call.flags.is("quiet")) call.print(line);
}

const addEphemeral: Mode = (call, target, container) => {
  const desired = cloneJSON(target.object);
  const added = { ...container, ...newContainerFields, targetContainerName: call.flags.text("target") };
  if (desired.spec) desired.spec.ephemeralContainers = [...(desired.spec.ephemeralContainers ?? []), added];
  const patch = createPatch(target.object, desired)?.body;
  return call.api.patch({ ...target, subresource: "ephemeralcontainers" }, "strategic", patch, call.writeQuery);
};

const debugCopy: Mode = (call, { object: { metadata, spec } }, container, profile) => {
  const { flags } = call;
  // With only --set-image there is no debug container, and no profile applies.
  const hasProfile = flags.has("image") || flags.has("container");
  const isLegacy = profile === "legacy" || !hasProfile;
  const images = parsePairs(flags.list("set-image"), "image");
  const containers = (spec?.containers ?? []).map((one) => ({
    ...one,
    image: images[one.name] ?? images["*"] ?? one.image,
    ...(!isLegacy && { livenessProbe: undefined, readinessProbe: undefined, startupProbe: undefined }),
  }));
  const existing = containers.find(({ name }) => name === container.name);
  if (existing !== undefined)
    Object.assign(existing, container.command && { args: undefined }, JSON.parse(JSON.stringify(container)) as object);
  else if (flags.has("image")) containers.push({ ...container, ...newContainerFields, image: container.image });
  else if (flags.has("container") || container.command || !flags.has("set-image"))
    throw new Error("you must specify --image, --set-image or an existing container with --copy-to.");
  return createGenerated(call, {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: flags.text("copy-to"),
      namespace: call.namespace,
      labels: hasProfile ? undefined : metadata?.labels,
      annotations: isLegacy ? metadata?.annotations : undefined,
    },
    spec: {
      ...spec,
      containers,
      ephemeralContainers: undefined,
      nodeName: flags.is("same-node") ? spec?.nodeName : undefined,
      shareProcessNamespace: flags.is("share-processes", spec?.shareProcessNamespace ?? !isLegacy) || undefined,
    },
  });
};

const debugNode: Mode = async (call, { name }, container, profile) => {
  const isOnHost = profile !== "baseline" && profile !== "restricted";
  const mountsRoot = isOnHost && profile !== "netadmin";
  const pod = await createGenerated<corev1.Pod>(call, {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { generateName: `node-debugger-${name}-`, labels: { "app.kubernetes.io/managed-by": "kubectl-debug" } },
    spec: {
      containers: [
        {
          ...container,
          securityContext: profile === "general" ? undefined : container.securityContext,
          volumeMounts: mountsRoot ? [{ name: "host-root", mountPath: "/host" }] : [],
        },
      ],
      volumes: mountsRoot ? [{ name: "host-root", hostPath: { path: "/" } }] : [],
      hostNetwork: isOnHost,
      hostPID: isOnHost,
      hostIPC: isOnHost,
      nodeName: name,
      restartPolicy: "Never",
      tolerations: [{ operator: "Exists" }],
    },
  });
  inform(call, `Creating debugging pod ${nameOf(pod)} with container ${container.name} on node ${name}.`);
  return pod;
};
