// The pod that `lenj doctor` runs, and what its status says about the lab. Pure.
import type { corev1 } from "@lenj/proto/k8s";

/** By the code of its failure: what each stage shows if it passes, and what to do otherwise. */
export const trialStages = {
  "objects-unreadable": {
    title: "Secrets and ConfigMaps can be read",
    remedy: "if they are encrypted, restart the lab with the --encryption-provider-config that wrote them",
  },
  "pod-refused": { title: "a pod is created", remedy: "correct or delete the webhook, policy or quota that the message names" },
  "pod-not-scheduled": { title: "it is scheduled", remedy: "see `kubectl describe nodes` and `lenj logs scheduler-1`" },
  "pod-not-started": { title: "it starts", remedy: "see `lenj logs NODE/kubelet`" },
  "pod-no-dns": { title: "it resolves a name", remedy: "check NetworkPolicies, the Service kube-system/kube-dns and the node's firewall" },
  "pod-no-service": { title: "it reaches the kubernetes Service", remedy: "check NetworkPolicies and `lenj logs NODE/proxy`" },
  "pod-not-deleted": { title: "it is deleted", remedy: "remove the obstacle, and delete the pod with kubectl" },
} as const;

type StageCode = keyof typeof trialStages;

export interface Finding {
  readonly code: StageCode;
  readonly result: "ok" | "failed" | "skipped";
  /** Kubernetes' message about a failure, the pod's node, or why the stage was skipped. */
  readonly message: string;
}

export const findingOf = (code: StageCode, failure?: string): Finding => ({
  code,
  result: failure === undefined ? "ok" : "failed",
  message: failure ?? "",
});

export interface TrialOptions {
  readonly name: string;
  /** If so, the pod avoids fake nodes. */
  readonly hasRealNodes: boolean;
  /** Kubernetes notices a lost node only after its grace period, and schedules pods on it until then. */
  readonly lostNodes: readonly string[];
  /** A rootless lab without subordinate IDs can run containers only as root. */
  readonly hasOneUser: boolean;
}

const exitCodes = { dns: 11, service: 12 };

const script = `
const fail = (code) => (error) => (console.log(error.message), process.exit(code));
const read = (name) => fs.readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/" + name);
dns.promises.lookup("kubernetes.default.svc").then(({ address }) => {
  setTimeout(fail(${exitCodes.service}), 5000, new Error("no response from " + address + ":443"));
  tls.connect({ host: address, port: 443, servername: "kubernetes.default.svc", ca: read("ca.crt") }, () => process.exit(0))
    .on("error", fail(${exitCodes.service}));
}, fail(${exitCodes.dns}));`;

/** It is valid under the restricted Pod Security level, and its image is built in. */
export function trialPodOf({ name, hasRealNodes, lostNodes, hasOneUser }: TrialOptions): corev1.Pod {
  const matchFields = lostNodes.map((node) => ({ key: "metadata.name", operator: "NotIn" as const, values: [node] }));
  const nodeSelectorTerms = [{ matchExpressions: [{ key: "lenj.dev/fake", operator: "DoesNotExist" as const }], matchFields }];
  const container: corev1.Container = {
    name: "doctor",
    image: "lenj.local/web:1",
    command: ["node", "-e", script],
    terminationMessagePolicy: "FallbackToLogsOnError",
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
  };
  return {
    metadata: { name, namespace: "default" },
    spec: {
      restartPolicy: "Never",
      containers: [container],
      dnsConfig: { options: [{ name: "timeout", value: "1" }] },
      securityContext: { seccompProfile: { type: "RuntimeDefault" }, ...(!hasOneUser && { runAsNonRoot: true, runAsUser: 65_534 }) },
      ...(hasRealNodes && { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } }),
    },
  };
}

/** The stages after the pod's creation. Undefined while they may still pass. `late` is given once the time is up, with the last Warning event. */
export function judgeTrialPod(
  { spec, status }: corev1.Pod,
  { hasRealNodes }: TrialOptions,
  late?: { readonly warning: string | undefined },
): Finding[] | undefined {
  const stages: StageCode[] = ["pod-not-scheduled", "pod-not-started", "pod-no-dns", "pod-no-service"];
  const pass = (code: StageCode): Finding => ({ code, result: "ok", message: code === "pod-not-scheduled" ? `on ${spec?.nodeName}` : "" });
  const failedAt = (code: StageCode, message: string | undefined): Finding[] => [
    ...stages.slice(0, stages.indexOf(code)).map(pass),
    findingOf(code, message?.trim() || late?.warning || "Kubernetes gives no reason"),
  ];
  if (!spec?.nodeName) {
    const refusal = status?.conditions?.find((condition) => condition.type === "PodScheduled" && condition.status === "False");
    return (refusal ?? late) && failedAt("pod-not-scheduled", refusal?.message);
  }
  const skip = (code: StageCode): Finding => ({ code, result: "skipped", message: "fake nodes run no containers" });
  if (!hasRealNodes) return [pass("pod-not-scheduled"), ...stages.slice(1).map(skip)];
  const { waiting, running, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  if (terminated?.exitCode === 0 || status?.phase === "Succeeded") return stages.map(pass);
  if (terminated?.exitCode === exitCodes.dns || (running && late)) return failedAt("pod-no-dns", terminated?.message);
  if (terminated?.exitCode === exitCodes.service) return failedAt("pod-no-service", terminated.message);
  const isStuck = waiting?.reason !== undefined && !["ContainerCreating", "PodInitializing"].includes(waiting.reason);
  if (!isStuck && !terminated && status?.phase !== "Failed" && !late) return undefined;
  return failedAt("pod-not-started", waiting?.message || terminated?.message || terminated?.reason || status?.message);
}
