import { ApiError, type KubeObject } from "@lenj/client";
import { createPatch } from "../api/create-patch.js";
import { checkObject, parseDocuments } from "../api/documents.js";
import { fetchTargets, type Target } from "../api/targets.js";
import { formatErrors, unsupported } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { fileFlags, recordFlag, type Subcommand } from "../cli/subcommand.js";
import { qualifiedName, withoutManagedFields } from "../print/printer.js";
import { formatYAML } from "../print/yaml.js";

const instructions = "Save to apply your changes. To cancel, leave the text unchanged or empty it.";

export const edit: Subcommand = {
  name: "edit",
  usage: "TYPE NAME | TYPE/NAME",
  summary: "Change an object in an editor",
  flags: { ...fileFlags, ...recordFlag, "--subresource=NAME": "edit status or scale" },
  async run(call) {
    const { edit: openEditor } = call.session;
    if (openEditor === undefined) throw unsupported("edit in this terminal", "Use kubectl patch or kubectl apply.");
    await call.each(await fetchTargets(call), async (target) => {
      let text = formatYAML(withoutManagedFields(target.object));
      let failure: unknown;
      for (;;) {
        const header = failure === undefined ? instructions : `${instructions}\n${formatErrors([failure], "")}`;
        const saved = await openEditor(`${header.replace(/^/gm, "# ")}\n${text}`, call.io);
        const edited = saved.replaceAll("\r\n", "\n").replace(/^\ufeff?(#.*(\n|$))*/, "");
        if (edited === text && failure !== undefined) throw failure;
        if (edited === text) return call.warn("Edit cancelled, no changes made.");
        if (edited.trim() === "") return call.warn("Edit cancelled, saved file was empty.");
        text = edited;
        try {
          return await save(call, target, text);
        } catch (error) {
          // The editor opens again only for mistakes that the user can fix in it.
          if (call.io.signal.aborted || (error instanceof ApiError && error.code !== 400 && error.code !== 422)) throw error;
          failure = error;
        }
      }
    });
  },
};

async function save(call: Invocation, target: Target, text: string): Promise<void> {
  const documents = parseDocuments(text, "the edited text");
  if (documents.length !== 1) throw new Error("the edited text must hold exactly one object");
  const edited: KubeObject = checkObject(documents[0], "the edited text");
  if (qualifiedName(edited) !== qualifiedName(target.object)) throw new Error("At least one of apiVersion, kind and name was changed");
  call.record(edited);
  const patch = createPatch(withoutManagedFields(target.object), edited);
  if (patch !== undefined) await call.api.patch(target, patch.type, patch.body, call.manifestQuery);
  call.report(edited, patch === undefined ? "skipped" : "edited");
}
