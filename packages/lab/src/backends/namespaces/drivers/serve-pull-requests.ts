// The helper's side of wishes.ts: pulls the images that a lab's nodes ask for.
import { createInterface } from "node:readline";
import type { PullRequest } from "@lenj/images";
import { pullForNode } from "@lenj/images/pull";
import { ImageStore } from "@lenj/images/store";
import type { ControlClient } from "../../../api/drivers/control-client.js";

/** The result travels in a URL, which has a size limit. */
const messageLengthMax = 1_500;

/** Resolves when the supervisor has exited. */
export async function pullWanted(control: ControlClient, say: (text: string) => void): Promise<void> {
  const store = new ImageStore(`${control.lab.paths.state}/registry`);
  const pull = async ({ id, ...request }: PullRequest & { readonly id: string }): Promise<void> => {
    const { name, login } = request;
    say(`pulling ${name}${login === undefined ? "" : " with a pod's credentials"}`);
    const onProgress = (text: string): void => say(`${name}: ${text}`);
    const result = await pullForNode(request, { store, signal: new AbortController().signal, onProgress });
    say("manifest" in result ? `pulled ${name}: ${result.manifest.digest}` : `cannot pull ${name}: ${result.message}`);
    const sent = "manifest" in result ? result : { ...result, message: result.message.slice(0, messageLengthMax) };
    await control.post("/image", { id, result: JSON.stringify(sent) });
  };
  // The post fails only if the supervisor is gone, and with it the node that was waiting.
  for await (const line of createInterface({ input: await control.wanted("images") }))
    pull(JSON.parse(line) as PullRequest & { id: string }).catch(() => {});
}
