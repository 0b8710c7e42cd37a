import type { appsv1, batchv1, corev1, policyv1 } from "@lenj/proto/k8s";
import { flagReference } from "../api/targets.js";
import { parsePairs } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import { generator, intOrString } from "./generator.js";

const usage = "NAME --image=IMAGE [-- COMMAND [ARG...]]";
const imageFlag = { "--image=IMAGE": "container image" };

const deployment = generator<appsv1.Deployment>({
  name: "create deployment",
  aliases: ["deploy"],
  usage,
  summary: "Create a Deployment",
  failure: "failed to create deployment:",
  flags: { ...imageFlag, "-r, --replicas=N": "number of pods (default 1)", "--port=N": "port that the container listens on" },
  generate(name, { flags }) {
    flags.require("image");
    const labels = { app: name };
    const containerPort = flags.integer("port");
    const containers = flags.list("image").map((image, index) => ({
      name: image.replace(/.*\/|[:@].*/g, "").replace(/[_.]/g, "-"),
      image,
      command: flags.trailing,
      ports: index === 0 && containerPort !== undefined ? [{ containerPort }] : [],
    }));
    if (containers.length > 1 && flags.trailing.length > 0) throw new Error("cannot specify multiple --image options and command");
    const spec = {
      replicas: flags.integer("replicas") ?? 1,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
    };
    return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name, labels }, spec };
  },
});

const job = generator<batchv1.Job>({
  name: "create job",
  usage,
  summary: "Create a Job from an image or a CronJob",
  failure: "failed to create job:",
  flags: { ...imageFlag, "--from=cronjob/NAME": "run a CronJob's template now" },
  async generate(name, call) {
    const from = call.flags.text("from");
    if ((from !== undefined) === call.flags.has("image")) throw new Error("either --image or --from must be specified");
    if (from === undefined) return { apiVersion: "batch/v1", kind: "Job", metadata: { name }, spec: jobSpec(name, call, "Never") };
    if (call.flags.trailing.length > 0) throw new Error("cannot specify --from and command");
    const source = await flagReference(call, "from");
    if (source.type.kind !== "CronJob") throw new Error("--from must name a CronJob");
    const cronJob = await call.api.get<batchv1.CronJob>(source);
    const { metadata, spec } = cronJob.spec?.jobTemplate ?? {};
    const annotations = { "cronjob.kubernetes.io/instantiate": "manual", ...metadata?.annotations };
    const owner = { apiVersion: "batch/v1", kind: "CronJob", name: source.name, uid: cronJob.metadata?.uid ?? "", controller: true };
    return {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: { name, labels: metadata?.labels, annotations, ownerReferences: [owner] },
      spec,
    };
  },
});

const cronJob = generator<batchv1.CronJob>({
  name: "create cronjob",
  aliases: ["cj"],
  usage,
  summary: "Create a CronJob",
  failure: "failed to create cronjob:",
  flags: { ...imageFlag, "--schedule=CRON": "schedule, such as '*/5 * * * *'", "--restart=POLICY": "OnFailure (default) or Never" },
  generate(name, call) {
    const spec = jobSpec(name, call, call.flags.choice("restart", ["OnFailure", "Never"]) ?? "OnFailure");
    const schedule = call.flags.require("schedule");
    return { apiVersion: "batch/v1", kind: "CronJob", metadata: { name }, spec: { schedule, jobTemplate: { metadata: { name }, spec } } };
  },
});

function jobSpec(name: string, { flags }: Invocation, restartPolicy: corev1.PodSpec["restartPolicy"]): batchv1.JobSpec {
  return { template: { spec: { containers: [{ name, image: flags.require("image"), command: flags.trailing }], restartPolicy } } };
}

const disruptionBudget = generator<policyv1.PodDisruptionBudget>({
  name: "create poddisruptionbudget",
  aliases: ["pdb"],
  summary: "Create a PodDisruptionBudget",
  failure: "failed to create poddisruptionbudgets:",
  flags: {
    "--selector=KEY=VALUE,...": "labels of the protected pods",
    "--min-available=COUNT": "number or percentage of pods that must stay available",
    "--max-unavailable=COUNT": "number or percentage of pods that may be unavailable",
  },
  generate(name, { flags }) {
    const [minAvailable, maxUnavailable] = [flags.text("min-available"), flags.text("max-unavailable")].map(intOrString);
    if (!flags.has("selector")) throw new Error("a selector must be specified");
    if ((minAvailable ?? maxUnavailable) === undefined) throw new Error("one of min-available or max-unavailable must be specified");
    const selector = { matchLabels: parsePairs(flags.list("selector"), "selector") };
    return { apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata: { name }, spec: { selector, minAvailable, maxUnavailable } };
  },
});

const priorityClass = generator({
  name: "create priorityclass",
  aliases: ["pc"],
  summary: "Create a PriorityClass",
  failure: "failed to create priorityclass:",
  flags: {
    "--value=N": "priority of its pods",
    "--description=TEXT": "when to use the class",
    "--global-default": "use it for pods that name no class",
    "--preemption-policy=POLICY": "PreemptLowerPriority (default) or Never",
  },
  generate: (name, { flags }) => ({
    apiVersion: "scheduling.k8s.io/v1",
    kind: "PriorityClass",
    metadata: { name },
    value: flags.integer("value"),
    description: flags.text("description"),
    globalDefault: flags.is("global-default"),
    preemptionPolicy: flags.text("preemption-policy") ?? "PreemptLowerPriority",
  }),
});

export const workloadGenerators = [deployment, job, cronJob, disruptionBudget, priorityClass];
