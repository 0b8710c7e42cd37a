// On the host, pulls the images that a lab's nodes ask for.
import type { PullRequest } from "@lenj/images";
import { openUserCache, pullForNode } from "@lenj/images/pull";
import { ImageStore } from "@lenj/images/store";
import { type LabChannel, supervisorMethods } from "../../../api/drivers/lab-channel.js";
import type { LabConfig } from "../../../topology/config.js";

/** The message ends up in a pod's status and events. */
const messageLengthMax = 1_500;

/** Resolves when the supervisor has exited. */
export async function pullWanted(channel: LabChannel, { registryLogins }: LabConfig, say: (text: string) => void): Promise<void> {
  const store = new ImageStore(`${channel.paths.state}/registry`);
  const pull = async ({ id, ...request }: PullRequest & { readonly id: string }): Promise<void> => {
    const { name, login } = request;
    say(`pulling ${name}${login === undefined ? "" : " with a pod's credentials"}`);
    const onProgress = (text: string): void => say(`${name}: ${text}`);
    const result = await pullForNode(request, {
      store,
      cache: openUserCache(),
      signal: new AbortController().signal,
      onProgress,
      registryLogins,
    });
    say("manifest" in result ? `pulled ${name}: ${result.manifest.digest}` : `cannot pull ${name}: ${result.message}`);
    const sent = "manifest" in result ? result : { ...result, message: result.message.slice(0, messageLengthMax) };
    await channel.call(supervisorMethods.reportPull, { id, resultJson: JSON.stringify(sent) });
  };
  // The report fails only if the supervisor is gone, and with it the node that was waiting.
  for await (const request of channel.stream(supervisorMethods.watchPulls, {})) pull(request).catch(() => {});
}
