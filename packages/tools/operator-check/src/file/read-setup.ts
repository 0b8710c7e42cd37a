// Reads `setup`, `serviceAccount` and `webhooks`, and adapts an operator's manifests to an operator that runs outside the cluster. Pure.
import type { KubeObject } from "@lenj/client";
import { type FieldReader, integer, orMappingOf, shape, type Values, ValueType } from "@lenj/experiments/file/format/index";
import { defined } from "@lenj/lab";
import type { appsv1 } from "@lenj/proto/k8s";
import type { Check, ObjectName, Step } from "../check.js";
import {
  accountOf,
  crdsOf,
  formatName,
  groupOf,
  inNamespace,
  nameOf,
  ofKind,
  operatorAccountsOf,
  workloadsOf,
} from "../testbed/objects.js";
import { backendOf, isWebhookConfiguration, mapWebhooks, type ServiceReference } from "../testbed/webhook-configs.js";
import { objectsField, readObjects, type Sources } from "./read-objects.js";

type Setup = Pick<Check, "setup" | "serviceAccount" | "webhooks" | "notes">;

interface Context {
  readonly namespace: string;
  readonly steps: readonly Step[];
  /** The operator listens on `$(WEBHOOK_PORT)`. */
  readonly hasFreePort: boolean;
  readonly sources: Sources;
}

/** Their objects serve only the operator's pod. */
const addOnGroups = ["cert-manager.io", "monitoring.coreos.com"];
/** The default of controller-runtime. */
const webhookPortDefault = 9443;
const firstKinds = ["Namespace", "CustomResourceDefinition", "ServiceAccount", "PriorityClass"];

const account = new ValueType({ type: ["string", "boolean"] }, "[NAMESPACE/]NAME, or false for an administrator", (value) =>
  value === false || (typeof value === "string" && /^([a-z0-9-]+\/)?[a-z0-9.-]+$/.test(value)) ? value : undefined,
);
const noWebhooks = new ValueType({ const: false }, "false, or a mapping with `port`", (value) => (value === false ? value : undefined));
const webhookPort = shape(
  { fields: { port: integer(1, 65_535).optional("Default: `$(WEBHOOK_PORT)` if the file uses it, or else the Service's target port.") } },
  ({ port }) => port,
);

const fields = {
  setup: objectsField("What to install first."),
  serviceAccount: account.optional(
    "The operator's identity. Its Deployment is scaled to zero. Default: the one that the setup binds to a role, or else an administrator.",
  ),
  webhooks: orMappingOf(noWebhooks.optional("`false` leaves the setup's webhooks out."), webhookPort),
};

export const setup = shape({ fields }, (values, reader, context: Context): Setup => {
  const { namespace, sources } = context;
  const given = [values.setup ?? []]
    .flat()
    .flatMap((entry, index) => readObjects(reader, ["setup", index], entry, namespace, sources))
    .map((object) => inNamespace(object, namespace));
  try {
    return adaptSetup(reader, values, given, context);
  } catch (error) {
    // No api-server has validated the objects yet.
    reader.report(["setup"], `has a malformed role, binding, workload or webhook: ${(error as Error).message}`);
    return { setup: [], notes: [] };
  }
});

function adaptSetup(reader: FieldReader, values: Values<typeof fields>, given: readonly KubeObject[], context: Context): Setup {
  const absentGroups = addOnGroups.filter((group) => !crdsOf(given).some(({ spec }) => spec?.group === group));
  const objects = given.filter((object) => !absentGroups.includes(groupOf(object)));
  const candidates = operatorAccountsOf(objects);
  const serviceAccount = readAccount(reader, values.serviceAccount, context.namespace, candidates);
  const accounts = (serviceAccount ? [serviceAccount] : candidates).map(formatName);
  const own = workloadsOf(objects).filter((workload) => accounts.includes(formatName(accountOf(workload))));
  const { setup, notes, ...rest } = readWebhooks(values.webhooks(), objects, own, context);
  const stopped = setup.map((object: appsv1.Deployment) =>
    own.includes(object) ? { ...object, spec: { ...object.spec, replicas: 0 } } : object,
  );
  const skipped = absentGroups.filter((group) => given.some((object) => groupOf(object) === group));
  return {
    ...rest,
    ...defined({ serviceAccount }),
    setup: [...impliedObjects(objects, serviceAccount, context), ...stopped].sort((a, b) => rankOf(a) - rankOf(b)),
    notes: [...notes, ...skipped.map((group) => `The setup's objects of ${group} were skipped, because it has no CRDs for them.`)],
  };
}

function readAccount(
  reader: FieldReader,
  given: string | false | undefined,
  namespace: string,
  candidates: readonly ObjectName[],
): ObjectName | undefined {
  if (given === false) return undefined;
  if (given !== undefined) {
    const [name = "", place] = given.split("/").reverse();
    return { namespace: place ?? candidates.find((one) => one.name === name)?.namespace ?? namespace, name };
  }
  if (candidates.length > 1 && !reader.has("serviceAccount"))
    reader.report(
      ["setup"],
      `has several service accounts: ${candidates.map(formatName).join(", ")}. Name the operator's with \`serviceAccount\`.`,
    );
  return candidates[0];
}

function readWebhooks(
  given: number | false | undefined,
  objects: readonly KubeObject[],
  own: readonly KubeObject[],
  { hasFreePort }: Context,
): Setup {
  const services = new Map<string, ServiceReference>();
  const notes = new Set<string>();
  const setup = objects.map((object) =>
    mapWebhooks(object, (service) => {
      const { workloads } = backendOf(objects, service);
      if (given === false || (own.length > 0 && workloads.length > 0 && !workloads.some((one) => own.includes(one))))
        return void notes.add(`The webhooks of Service ${formatName(service)} were removed, because the operator does not serve them.`);
      services.set(formatName(service), service);
      // Without the caBundle, which is a placeholder or belongs to a certificate that the operator does not get.
      return { service };
    }),
  );
  const [first] = services.values();
  if (first === undefined && !given) return { setup, notes: [...notes] };
  const port = given || (hasFreePort ? undefined : ((first && backendOf(objects, first).port) ?? webhookPortDefault));
  return { setup, notes: [...notes], webhooks: defined({ services: [...services.values()], port }) };
}

/** The namespaces and the service account that the file uses but does not create. */
function impliedObjects(objects: readonly KubeObject[], account: ObjectName | undefined, { namespace, steps }: Context): KubeObject[] {
  const applied = steps.flatMap((step) => (step.type === "apply" ? step.objects.map((one) => inNamespace(one, step.namespace)) : []));
  const all = [...objects, ...applied];
  const names = new Set([namespace, account?.namespace ?? namespace, ...all.map((object) => nameOf(object).namespace)]);
  for (const created of ofKind(all, "Namespace")) names.delete(nameOf(created).name);
  const isMissing = account && !ofKind(objects, "ServiceAccount").some((one) => formatName(nameOf(one)) === formatName(account));
  return [
    ...[...names].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
    ...(isMissing ? [{ apiVersion: "v1", kind: "ServiceAccount", metadata: account }] : []),
  ];
}

/** Webhooks come last, because the operator is not running yet. */
function rankOf(object: KubeObject): number {
  const index = firstKinds.indexOf(object.kind ?? "");
  return index >= 0 ? index : firstKinds.length + Number(isWebhookConfiguration(object));
}
