import { applyJSONPatch, applyMergePatch, applyStrategicMergePatch, type JSONObject } from "@lenj/apimachinery";
import { patchSchemaOf } from "@lenj/apimachinery/schema";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { messageOf } from "@lenj/base";
import { ApiError, type KubeObject } from "@lenj/client";
import { isEqual } from "../api/create-patch.js";
import { readFile } from "../api/documents.js";
import { schemaOf } from "../api/resource-types.js";
import { fetchTargets } from "../api/targets.js";
import { modify } from "../api/write.js";
import { quote } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { fileFlags, recordFlag, type Subcommand, writeFlags } from "../cli/subcommand.js";
import { qualifiedName } from "../print/printer.js";

export const patch: Subcommand = {
  name: "patch",
  usage: "TYPE NAME | TYPE/NAME",
  summary: "Change fields of an object",
  flags: {
    "-p, --patch=PATCH": "the patch, as JSON or YAML",
    "--patch-file=FILE": "read the patch from a file",
    "--type=TYPE": "strategic (default), merge or json",
    "--subresource=NAME": "patch status, scale or resize",
    ...recordFlag,
    ...fileFlags,
    ...writeFlags,
  },
  async run(call) {
    const type = call.flags.choice("type", ["strategic", "merge", "json"]) ?? "strategic";
    const body = readPatch(call);
    await call.each(await fetchTargets(call), async (target) => {
      const { object } = target;
      const explain = (error: unknown): never => {
        if (!(error instanceof ApiError) || error.code !== 415) throw error;
        throw new Error(
          `application/strategic-merge-patch+json is not supported by ${object.apiVersion}, Kind=${object.kind}: ${error.message}`,
        );
      };
      const patched =
        call.dryRun === "client"
          ? patchLocally(object, type, body)
          : await call.api.patch(target, type, body, call.writeQuery).catch(explain);
      const recorded = call.flags.is("record") ? await modify(call, { ...target, object: patched }, () => undefined) : undefined;
      call.io.stdout(
        call.printer?.(recorded ?? patched) ?? `${qualifiedName(patched)} patched${isEqual(patched, object) ? " (no change)" : ""}\n`,
      );
    });
  },
};

function readPatch({ flags, io }: Invocation): JSONObject {
  if (flags.has("patch") && flags.has("patch-file")) throw new Error("cannot specify --patch and --patch-file together");
  const text = flags.has("patch-file") ? readFile(io, flags.require("patch-file")) : flags.text("patch");
  if (text === undefined) throw new Error("must specify --patch or --patch-file containing the contents of the patch");
  try {
    return parseYAML(text).value as JSONObject;
  } catch (error) {
    throw new Error(`unable to parse ${quote(text)}: ${messageOf(error)}`);
  }
}

export function patchLocally(object: KubeObject, type: "strategic" | "merge" | "json", body: JSONObject): KubeObject {
  if (type !== "strategic") return (type === "json" ? applyJSONPatch : applyMergePatch)(object as JSONObject, body) as KubeObject;
  const schema = schemaOf(object);
  if (schema === undefined)
    throw new Error(`strategic merge patch is not supported for ${object.apiVersion}, Kind=${object.kind} locally, try --type merge`);
  return applyStrategicMergePatch(object as JSONObject, body, patchSchemaOf(schema));
}
