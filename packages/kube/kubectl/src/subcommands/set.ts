import { Quantity } from "@lenj/apimachinery";
import { ApiError } from "@lenj/client";
import type { corev1, rbacv1 } from "@lenj/proto/k8s";
import { isEqual } from "../api/create-patch.js";
import { fetchTargets, flagReference, splitChanges } from "../api/targets.js";
import { podSpecOf, type Workload } from "../api/workloads.js";
import { modify, typedForm } from "../api/write.js";
import { quote } from "../cli/errors.js";
import { parsePairs } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import { noEffect, recordFlag, type Subcommand, selectionFlags, writeFlags } from "../cli/subcommand.js";
import { sortedEntries } from "../print/order.js";
import { subjectFlags, subjectsOf } from "./create-rbac.js";
import { parseChanges } from "./label.js";

const setFlags = { ...selectionFlags, ...writeFlags, ...recordFlag };
const containersFlag = { "-c, --containers=NAME": "containers to change; * is a wildcard (default: all)" };

const image: Subcommand = {
  name: "set image",
  usage: "TYPE/NAME CONTAINER=IMAGE...",
  summary: "Change container images",
  flags: setFlags,
  run(call) {
    const [objects, changes] = splitChanges(call, "image");
    if (changes.length === 0) throw new Error("at least one image update is required");
    const images = Object.entries(parsePairs(changes, "image format"));
    return update(call, objects, "image", (object) => {
      for (const [name, value] of images) {
        const containers = containersOf(object, name);
        if (containers.length === 0) call.errors.push(new Error(`unable to find container named ${quote(name)}`));
        for (const container of containers) container.image = value;
      }
    });
  },
};

const env: Subcommand = {
  name: "set env",
  usage: "TYPE/NAME KEY=VALUE... KEY-...",
  summary: "Change environment variables",
  flags: {
    ...containersFlag,
    "-e, --env=KEY=VALUE": "variable to set; repeatable",
    "--from=TYPE/NAME": "add the keys of a ConfigMap or Secret",
    "--keys=KEYS": "with --from, add only these keys",
    "--prefix=PREFIX": "put this before each name",
    "--overwrite": noEffect,
    "--list": "print the variables instead of changing them",
    ...setFlags,
  },
  async run(call) {
    const [objects, words] = splitChanges(call, "environment");
    const { added, removed } = parseChanges([...call.flags.all("env"), ...words], "variable");
    const variables = [
      ...Object.entries(added).map(([name, value]) => ({ name, value: value || undefined })),
      ...(await importVariables(call)),
    ];
    for (const variable of variables) variable.name = (call.flags.text("prefix") ?? "") + variable.name;
    if (call.flags.is("list") === variables.length + removed.length > 0) throw new Error("give either variables to change or --list");
    if (call.flags.is("list")) return listVariables(call, objects);
    return update(call, objects, "env", (object) => {
      for (const container of chosenContainers(call, object)) {
        const byName = new Map([...(container.env ?? []), ...variables].map((variable) => [variable.name, variable]));
        for (const name of removed) byName.delete(name);
        container.env = byName.size === 0 ? undefined : [...byName.values()];
      }
    });
  },
};

const resourceRequirements: Subcommand = {
  name: "set resources",
  usage: "TYPE/NAME",
  summary: "Change resource requests and limits",
  flags: {
    "--requests=RESOURCES": "such as cpu=100m,memory=64Mi",
    "--limits=RESOURCES": "such as memory=128Mi",
    ...containersFlag,
    ...setFlags,
  },
  run(call) {
    const { flags } = call;
    if (!flags.has("requests") && !flags.has("limits"))
      throw new Error("you must specify an update to requests or limits (in the form of --requests/--limits)");
    return update(call, call.args, "resource requirements", (object) => {
      for (const container of chosenContainers(call, object))
        for (const side of ["requests", "limits"] as const)
          for (const [name, value] of Object.entries(parsePairs(flags.list(side), "resource")))
            container.resources = {
              ...container.resources,
              [side]: { ...container.resources?.[side], [name]: String(Quantity.parse(value)) },
            };
    });
  },
};

const selector: Subcommand = {
  name: "set selector",
  usage: "TYPE/NAME KEY=VALUE,...",
  summary: "Replace the selector of a Service",
  flags: setFlags,
  run: (call) =>
    update(call, call.args.slice(0, -1), "selector", (object) => {
      if (object.kind !== "Service") throw new Error("setting a selector is only supported for Services");
      object.spec = { ...object.spec, selector: parsePairs(call.args.at(-1)?.split(",") ?? [], "selector") };
    }),
};

const serviceAccount: Subcommand = {
  name: "set serviceaccount",
  aliases: ["sa"],
  usage: "TYPE/NAME SERVICEACCOUNT",
  summary: "Change the service account of a pod template",
  flags: setFlags,
  run: (call) =>
    update(call, call.args.slice(0, -1), "serviceaccount", (object) => {
      podSpecOf(object).serviceAccountName = call.args.at(-1);
    }),
};

const subject: Subcommand = {
  name: "set subject",
  usage: "TYPE NAME",
  summary: "Add subjects to a RoleBinding or ClusterRoleBinding",
  flags: { ...subjectFlags, ...setFlags },
  run: (call) =>
    update(call, call.args, "subjects", (object) => {
      if (!object.kind?.endsWith("RoleBinding")) throw new Error("setting subjects is only supported for RoleBinding/ClusterRoleBinding");
      const { subjects = [] } = object as rbacv1.RoleBinding;
      const added = subjectsOf(call.flags).filter((one) => !subjects.some((other) => isEqual(one, other)));
      Object.assign(object, { subjects: [...subjects, ...added] });
    }),
};

export const setCommands = [image, env, resourceRequirements, selector, serviceAccount, subject];

const failures: Readonly<Record<string, string>> = {
  image: "image update to pod template:",
  env: "env update to pod template:",
  "resource requirements": "resources update to pod template",
};

async function update(call: Invocation, objects: readonly string[], what: string, change: (object: Workload) => void): Promise<void> {
  const changesContainers = what in failures;
  await call.each(await fetchTargets<Workload>(call, objects), async (target) => {
    const changed = await modify(call, target, change).catch((error: unknown) => {
      throw error instanceof ApiError && changesContainers ? new Error(`failed to patch ${failures[what]} ${error.message}`) : error;
    });
    if (changed !== undefined || !changesContainers) call.report(typedForm(changed ?? target.object), `${what} updated`);
  });
}

function containersOf(object: Workload, pattern: string): corev1.Container[] {
  const { initContainers = [], containers } = podSpecOf(object);
  const matcher = new RegExp(`^${pattern.replace(/[^\w*]/g, "\\$&").replace(/\*+/g, ".*")}$`);
  return [...containers, ...initContainers].filter(({ name }) => matcher.test(name));
}

function chosenContainers({ flags }: Invocation, object: Workload): corev1.Container[] {
  const containers = containersOf(object, flags.text("containers") ?? "*");
  if (containers.length === 0) throw new Error(`unable to find container named ${flags.text("containers")}`);
  return containers;
}

async function importVariables(call: Invocation): Promise<corev1.EnvVar[]> {
  const { flags } = call;
  if (flags.has("keys") && !flags.has("from"))
    throw new Error("when specifying --keys, a configmap or secret must be provided with --from");
  if (!flags.has("from")) return [];
  const source = await flagReference(call, "from");
  if (source.type.kind !== "ConfigMap" && source.type.kind !== "Secret") throw new Error("unsupported resource specified in --from");
  const { data } = await call.api.get<corev1.ConfigMap>(source);
  return sortedEntries(data)
    .filter(([key]) => !flags.has("keys") || flags.list("keys").includes(key))
    .map(([key]) => {
      const name = key.replace(/\W/g, "_").toUpperCase();
      if (name !== key) call.warn(`Warning: key ${key} transferred to ${name}`);
      return { name, valueFrom: { [source.type.kind === "Secret" ? "secretKeyRef" : "configMapKeyRef"]: { name: source.name, key } } };
    });
}

async function listVariables(call: Invocation, objects: readonly string[]): Promise<void> {
  for (const { object, name } of await fetchTargets<Workload>(call, objects))
    for (const container of chosenContainers(call, object)) {
      call.print(`# ${object.kind} ${name}, container ${container.name}`);
      for (const variable of container.env ?? []) call.print(formatVariable(variable));
    }
}

function formatVariable({ name, value = "", valueFrom }: corev1.EnvVar): string {
  if (valueFrom === undefined) return `${name}=${value}`;
  const { configMapKeyRef, secretKeyRef, fieldRef, resourceFieldRef } = valueFrom;
  const keyRef = configMapKeyRef ?? secretKeyRef;
  if (keyRef !== undefined) return `# ${name} from ${secretKeyRef ? "secret" : "configmap"} ${keyRef.name}, key ${keyRef.key}`;
  return `# ${name} from ${fieldRef ? `field path ${fieldRef.fieldPath}` : `resource field ${resourceFieldRef?.resource}`}`;
}
