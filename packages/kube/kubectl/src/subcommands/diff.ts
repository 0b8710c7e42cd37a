// Compares live objects with what the API server would store after an apply.
import { parseJSON } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { formatUnified } from "@lenj/shell/utilities/line-diff";
import { ignoreNotFound } from "../api/api.js";
import { createPatch } from "../api/create-patch.js";
import { manifestTargets, type Target } from "../api/targets.js";
import { lastAppliedOf } from "../api/write.js";
import type { Invocation } from "../cli/invocation.js";
import { fileFlags, type Subcommand, selectorFlag } from "../cli/subcommand.js";
import { sortBy } from "../print/order.js";
import { withoutManagedFields } from "../print/printer.js";
import { formatYAML } from "../print/yaml.js";

type Compared = (KubeObject & { data?: Record<string, string> }) | undefined;

export const diff: Subcommand = {
  name: "diff",
  summary: "Show what an apply would change. The exit code is 1 if there are changes, and 2 after an error",
  manager: "kubectl-client-side-apply",
  failureCode: 2,
  flags: {
    ...fileFlags,
    ...selectorFlag,
    "--server-side": "compare with a server-side apply",
    "--force-conflicts": "with --server-side, take over fields that other managers own",
    "--field-manager=NAME": "manager that would own the written fields",
    "--show-managed-fields": "also compare managedFields",
  },
  async run(call) {
    let code = 0;
    for (const target of sortBy(await manifestTargets(call), fileNameOf)) {
      const live: Compared = await call.api.get(target).catch(ignoreNotFound);
      const merged: Compared = await merge(call, target, live);
      const format = (object: Compared, other: Compared, side: string): string => {
        if (object === undefined) return "";
        const masked = object.kind === "Secret" && object.data ? { ...object, data: mask(object.data, other?.data, side) } : object;
        return formatYAML(call.flags.is("show-managed-fields") ? masked : withoutManagedFields(masked));
      };
      const hunks = formatUnified(format(live, merged, "before"), format(merged, live, "after"));
      if (hunks === "") continue;
      const [from, to] = ["LIVE", "MERGED"].map((directory) => `${directory}/${fileNameOf(target)}`);
      call.io.stdout(`diff -u -N ${from} ${to}\n--- ${from}\n+++ ${to}\n${hunks}`);
      code = 1;
    }
    return code;
  },
};

function fileNameOf({ type: { group, version, kind }, namespace = "", name }: Target): string {
  return `${group && `${group}.`}${version}.${kind}.${namespace}.${name}`;
}

async function merge({ api, flags, writeQuery }: Invocation, target: Target, live: Compared): Promise<KubeObject> {
  const { object } = target;
  const query = { ...writeQuery, dryRun: "All" };
  if (flags.is("server-side"))
    return api.patch(target, "apply", object, {
      ...query,
      fieldManager: flags.text("field-manager") ?? "kubectl",
      force: flags.is("force-conflicts"),
    });
  if (live === undefined) return api.create(target, object, query);
  // The recorded configuration always has annotations. Without them here, the patch would remove all of them.
  const desired = { ...object, metadata: { annotations: {}, ...object.metadata } };
  const patch = createPatch(live, desired, parseJSON(lastAppliedOf(live) || "{}"));
  return patch === undefined ? live : api.patch(target, patch.type, patch.body, query);
}

function mask(data: Record<string, string>, other: Record<string, string> | undefined, side: string): Record<string, string> {
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, (other?.[key] ?? value) === value ? "***" : `*** (${side})`]));
}
