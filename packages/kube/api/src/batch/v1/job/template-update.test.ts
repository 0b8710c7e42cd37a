import { formatFieldError } from "@lenj/apimachinery";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { validateJobUpdate } from "./validation.js";

const job = (spec: Partial<corev1.PodSpec> = {}, status: batchv1.JobStatus = {}, suspend = true): batchv1.Job => ({
  spec: { suspend, template: { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "a" }], ...spec } } },
  status,
});
const isAllowed = (next: batchv1.Job, old: batchv1.Job): boolean =>
  !validateJobUpdate(next, old).map(formatFieldError).join().includes("field is immutable");

const resources = { requests: { cpu: "1" } };
const gpu = { nodeSelector: { gpu: "yes" }, tolerations: [{ key: "gpu" }], schedulingGates: [{ name: "queue" }] };
const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } };
const paused: batchv1.JobStatus = { startTime: "2026-01-01T00:00:00Z", conditions: [{ type: "Suspended", status: "True" }] };

it.each<[string, Partial<corev1.PodSpec>, boolean]>([
  ["where pods run", gpu, true],
  ["what they ask for", { containers: [{ name: "main", image: "a", resources }] }, true],
  ["their affinity to nodes", { affinity: { nodeAffinity } }, true],
  ["their affinity to pods", { affinity: { podAffinity: {} } }, false],
  ["their image", { containers: [{ name: "main", image: "b" }] }, false],
  [
    "their containers",
    {
      containers: [
        { name: "main", image: "a" },
        { name: "other", image: "a" },
      ],
    },
    false,
  ],
])("a suspended job may change %s: %j is %s", (_what, spec, expected) => {
  expect(isAllowed(job(spec), job())).toBe(expected);
  expect(isAllowed(job(spec, paused), job({}, paused))).toBe(expected);
  expect(isAllowed(job(), job(spec))).toBe(expected);
});

it("nothing may change while there are pods, or before they are gone", () => {
  expect(isAllowed(job(gpu, {}, false), job({}, {}, false))).toBe(false);
  expect(isAllowed(job(gpu), job({}, { ...paused, active: 1 }))).toBe(false);
  expect(isAllowed(job(gpu), job({}, { startTime: "2026-01-01T00:00:00Z" }))).toBe(false);
});
