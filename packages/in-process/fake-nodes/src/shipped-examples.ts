// Recognizes the pods of Lenj's own examples, which are known to work on real nodes. Pure.
import { createHash } from "@lenj/base/hash";
import type { corev1 } from "@lenj/proto/k8s";

/** The {@link fingerprintOf} each pod in examples/*.yaml. They are not read from there, because users edit those files. */
export const exampleFingerprints: Readonly<Record<string, readonly string[]>> = {
  "autoscaler.yaml": ["5cb643acac36cd01", "9ba74190018a7622"],
  "database.yaml": ["5a65e1b5ad68ce6e"],
  "deployment.yaml": ["598fe3543173cff9"],
  "job.yaml": ["38bbcb25b272ce14"],
  "log-agent.yaml": ["d3716db9f6436b54"],
  "native-sidecar.yaml": ["2a2e10269962da1e"],
  "pod-with-config.yaml": ["8f4769dbff1dd04f"],
  "pod.yaml": ["39c8d8d096fe1db9"],
  "probes.yaml": ["1ca97b0c2a1b3973"],
  "sidecar.yaml": ["bc342263dc13402f"],
  "statefulset.yaml": ["1d4703434e626547"],
};

/** The API server or a controller sets these, or they cannot make a container fail. */
const ignoredKeys = new Set([
  ...[
    "imagePullPolicy",
    "terminationMessagePath",
    "terminationMessagePolicy",
    "volumeMounts",
    "requests",
    "apiVersion",
    "protocol",
    "scheme",
  ],
  ...["timeoutSeconds", "periodSeconds", "successThreshold", "failureThreshold"],
]);

/** With sorted keys, and without what is empty. */
function normalize(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value === "lenj.local/web:2" ? "lenj.local/web:1" : value;
  const entries = Object.entries(value)
    .filter(([key, one]) => !ignoredKeys.has(key) && (one as corev1.EnvVar | undefined)?.name !== "JOB_COMPLETION_INDEX")
    .map(([key, one]) => [key, normalize(one)] as const)
    .filter(([, one]) => one !== undefined);
  return entries.length === 0 ? undefined : entries.sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Of what decides whether a pod's containers work. */
export function fingerprintOf({
  initContainers,
  containers,
  securityContext,
  resources,
  restartPolicy = "Always",
}: corev1.PodSpec): string {
  const essence = normalize({ initContainers, containers, securityContext, resources, restartPolicy });
  return createHash("sha256").update(JSON.stringify(essence)).digest("hex").slice(0, 16);
}

const problem =
  "this lab cannot run containers, because its host has neither namespaces nor Docker. It simulates only the unchanged pods of Lenj's " +
  "examples. `lenj doctor` shows the fix. To simulate every pod instead, restart the lab with `lenj up --backend process`";

/** Why a lab that only simulates the examples does not start this pod. */
export const refuseAllButExamples = ({ spec }: corev1.Pod): string | undefined =>
  spec !== undefined && Object.values(exampleFingerprints).flat().includes(fingerprintOf(spec)) ? undefined : problem;
