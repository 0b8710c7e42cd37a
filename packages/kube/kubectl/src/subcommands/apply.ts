// The commands that write manifests: apply, create -f and replace.
import { parseJSON } from "@lenj/apimachinery";
import { ApiError, isConflict, type KubeObject } from "@lenj/client";
import { ignoreNotFound, pathOf } from "../api/api.js";
import { createPatch } from "../api/create-patch.js";
import { migrateToServerSide } from "../api/migrate-apply.js";
import { prune } from "../api/prune.js";
import { fetchTargets, manifestTargets, type Target } from "../api/targets.js";
import { lastAppliedAnnotation, lastAppliedOf, withLastApplied } from "../api/write.js";
import { failedWhen, quote, reword } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { manifestFlags, type Subcommand, saveConfigFlag, selectionFlags, selectorFlag } from "../cli/subcommand.js";
import { formatJSON } from "../print/json.js";
import { listOf } from "../print/printer.js";
import { formatYAML } from "../print/yaml.js";
import { deleteObjects } from "./delete.js";

type Outcome = [object: KubeObject, operation: string];

export const apply: Subcommand = {
  name: "apply",
  summary: "Create or update objects from manifests",
  manager: "kubectl-client-side-apply",
  flags: {
    ...manifestFlags,
    ...selectorFlag,
    "--server-side": "let the API server merge the fields and track their owners",
    "--force-conflicts": "with --server-side, take over fields that other managers own",
    "--force": "delete and create an object if its update is invalid",
    "--prune": "delete applied objects that match -l and are not in the manifests",
    "--all": "with --prune, select all objects",
    "--prune-allowlist=GROUP/VERSION/KIND": "type to prune; repeatable",
  },
  async run(call) {
    const isServerSide = call.flags.is("server-side");
    if (call.flags.is("force-conflicts") && !isServerSide) throw new Error("--force-conflicts only works with --server-side");
    if (isServerSide && call.dryRun === "client")
      throw new Error("--dry-run=client doesn't work with --server-side (did you mean --dry-run=server instead?)");
    if (call.flags.is("prune") && !call.flags.is("all") && !call.flags.has("selector"))
      throw new Error(
        "all resources selected for prune without explicitly passing --all. To prune all resources, pass the --all flag. If you did not mean to prune all resources, specify a label selector",
      );
    const applied: KubeObject[] = [];
    await call.each(await requireManifests(call, "apply"), async (target) => {
      const { generateName } = target.object.metadata ?? {};
      if (target.name === "")
        throw new Error(
          generateName ? `from ${generateName}: cannot use generate name with apply` : `${target.source}: resource name may not be empty`,
        );
      const [object, operation] = await (isServerSide ? applyOnServer : applyOnClient)(call, target);
      if (object.metadata?.deletionTimestamp)
        call.warn(`Warning: Detected changes to resource ${target.name} which is currently being deleted.`);
      if (call.printer === undefined) call.report(object, operation);
      applied.push(object);
    });
    if (call.printer) for (const object of applied.length > 1 ? [listOf(applied)] : applied) call.report(object, "");
    if (call.flags.is("prune") && call.errors.length === 0) await prune(call, applied);
  },
};

export const viewLastApplied: Subcommand = {
  name: "apply view-last-applied",
  usage: "TYPE NAME | TYPE/NAME",
  summary: "Show the manifest that was last applied",
  flags: { ...selectionFlags, "-o, --output=FORMAT": "yaml or json" },
  async run(call) {
    for (const { object, name } of await fetchTargets(call)) {
      const text = lastAppliedOf(object);
      if (text === undefined) throw new Error(`no last-applied-configuration annotation found on resource: ${name}`);
      call.io.stdout(call.output === "json" ? `${formatJSON(parseJSON(text), "  ")}\n` : formatYAML(JSON.parse(text)));
    }
  },
};

export const create: Subcommand = {
  name: "create",
  summary: "Create objects from manifests or from flags",
  flags: { ...manifestFlags, ...selectorFlag, ...saveConfigFlag },
  async run(call) {
    await call.each(await requireManifests(call, "create"), async (target) => {
      const object = call.flags.is("save-config") ? withLastApplied(target.object) : target.object;
      call.report(await createObject(call, { ...target, object }), "created");
    });
  },
};

export const replace: Subcommand = {
  name: "replace",
  summary: "Replace whole objects with manifests",
  flags: {
    ...manifestFlags,
    ...saveConfigFlag,
    "--force": "delete the objects and create them again",
    "--grace-period=N": "seconds that a pod has to terminate",
  },
  async run(call) {
    const isForced = call.flags.is("force");
    if (isForced && call.dryRun) throw new Error("--dry-run can not be used when --force is set");
    const targets = await requireManifests(call, "replace");
    if (targets.some(({ name }) => name === "")) throw new Error("resource name may not be empty");
    const seconds = call.flags.integer("grace-period") ?? -1;
    if (isForced)
      await deleteObjects(call, targets, { ignoreNotFound: true, gracePeriodSeconds: seconds < 0 ? undefined : Math.max(seconds, 1) });
    await call.each(targets, async (target) => {
      const object =
        lastAppliedOf(target.object) === undefined && !call.flags.is("save-config") ? target.object : withLastApplied(target.object);
      call.report(await (isForced ? createObject : updateObject)(call, { ...target, object }), "replaced");
    });
  },
};

async function requireManifests(call: Invocation, verb: string): Promise<Target[]> {
  const targets = await manifestTargets(call);
  if (targets.length === 0 && call.errors.length === 0) throw new Error(`no objects passed to ${verb}`);
  for (const { object } of targets) call.record(object);
  return targets;
}

async function createObject(call: Invocation, target: Target): Promise<KubeObject> {
  if (call.dryRun === "client") return target.object;
  const body = { ...target.object, metadata: { ...target.object.metadata, resourceVersion: undefined } };
  return call.api.create(target, body, call.manifestQuery).catch(failedWhen("creating", target.source));
}

async function updateObject(call: Invocation, target: Target): Promise<KubeObject> {
  const { object } = target;
  if (call.dryRun === "client") return object;
  const resourceVersion = object.metadata?.resourceVersion ?? (await call.api.get(target).catch(ignoreNotFound))?.metadata?.resourceVersion;
  const body = { ...object, metadata: { ...object.metadata, resourceVersion } };
  return call.api.json("PUT", pathOf(target, call.manifestQuery), { body }).catch(failedWhen("replacing", target.source));
}

async function applyOnServer(call: Invocation, target: Target): Promise<Outcome> {
  const query = {
    ...call.manifestQuery,
    fieldManager: call.flags.text("field-manager") ?? "kubectl",
    force: call.flags.is("force-conflicts"),
  };
  try {
    const send = (): Promise<KubeObject> => call.api.patch(target, "apply", target.object, query);
    const object = await send();
    const hasMigrated = call.dryRun === undefined && (await migrateToServerSide(call.api, { ...target, object }, query.fieldManager));
    return [hasMigrated ? await send() : object, "serverside-applied"];
  } catch (error) {
    if (!isConflict(error)) throw error;
    throw new Error(
      `${error.message}\nOther managers own these fields. Remove them from the manifest, match their values, or use --force-conflicts.`,
    );
  }
}

async function applyOnClient(call: Invocation, target: Target): Promise<Outcome> {
  const source = quote(target.source ?? "");
  const desired = withLastApplied(target.object);
  const live = await call.api
    .get(target)
    .catch((error: unknown) =>
      ignoreNotFound(
        reword(
          error,
          (text) => `error when retrieving current configuration of:\n${identify(target)}\nfrom server for: ${source}: ${text}`,
        ),
      ),
    );
  if (live === undefined) return [await createObject(call, { ...target, object: desired }), "created"];
  const previous = lastAppliedOf(live);
  if (previous === undefined)
    call.warn(
      `Warning: resource ${target.type.resource}/${target.name} is missing the ${lastAppliedAnnotation} annotation which is required by kubectl apply. kubectl apply should only be used on resources created declaratively by either kubectl create --save-config or kubectl apply. The missing annotation will be patched automatically.`,
    );
  if (call.dryRun === "client") return [live, "configured"];
  const patch = createPatch(live, desired, parseJSON(previous || "{}"));
  if (patch === undefined) return [live, "unchanged"];
  try {
    return [await call.api.patch(target, patch.type, patch.body, call.manifestQuery), "configured"];
  } catch (error) {
    if (call.flags.is("force") && !call.dryRun && error instanceof ApiError && [409, 422].includes(error.code)) {
      await call.api.json("DELETE", pathOf(target), { body: { propagationPolicy: "Background" } });
      await call.api.until(target, Number.POSITIVE_INFINITY, (object) => object?.metadata?.uid !== live.metadata?.uid);
      return [await createObject(call, { ...target, object: desired }), "configured"];
    }
    const context = `error when applying patch:\n${formatJSON(patch.body)}\nto:\n${identify(target)}\nfor: ${source}`;
    throw reword(error, (text) => `${context}: error when patching ${source}: ${text}`);
  }
}

function identify({ type: { group, version, resource, kind }, name, namespace = "" }: Target): string {
  return `Resource: "${group}/${version}, Resource=${resource}", GroupVersionKind: "${group}/${version}, Kind=${kind}"\nName: "${name}", Namespace: "${namespace}"`;
}
