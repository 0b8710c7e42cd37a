import { dirname, resolve } from "node:path";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { parseAdmissionConfiguration } from "../../admission/configuration.js";
import type { WebhookUsers } from "../../admission/optional/rules.js";
import type { PluginRules } from "../../admission/ports.js";
import { readTarget } from "../outbound/webhook-target.js";
import { readTextFile } from "./text-file.js";

/** Files that it names are looked for beside it. Rejects with an Error naming the file that is wrong. */
export async function readAdmissionConfiguration(file: string): Promise<PluginRules> {
  const text = readTextFile(file);
  if (text === undefined) return {};
  const beside = (path: string): string => resolve(dirname(file), path);
  try {
    const read = (path: string): string => readTextFile(beside(path)) ?? "";
    const { imagePolicy, mutatingKubeconfig, validatingKubeconfig, ...rest } = parseAdmissionConfiguration(text, read);
    const rules = {
      ...rest,
      ...(mutatingKubeconfig && { mutatingWebhookUsers: readUsers(beside(mutatingKubeconfig)) }),
      ...(validatingKubeconfig && { validatingWebhookUsers: readUsers(beside(validatingKubeconfig)) }),
    };
    if (imagePolicy === undefined) return rules;
    const { kubeConfigFile, ...policy } = imagePolicy;
    return { ...rules, imagePolicy: { ...policy, target: await readTarget(beside(kubeConfigFile)) } };
  } catch (cause) {
    throw new Error(`Cannot use ${file}: ${(cause as Error).message}`, { cause });
  }
}

/** Such a kubeconfig has only users, each named after the webhooks that it is for. */
function readUsers(file: string): WebhookUsers {
  const { users = [] } = (parseYAML(readTextFile(file) ?? "").value ?? {}) as { users?: { name: string; user?: Record<string, string> }[] };
  const read = (path: string | undefined): string | undefined => path && readTextFile(resolve(dirname(file), path));
  return Object.fromEntries(
    users.map(({ name, user = {} }) => {
      const [cert, key] = ["client-certificate", "client-key"].map((field) => atob(user[`${field}-data`] ?? "") || read(user[field]));
      return [
        name,
        { bearerToken: user["token"] ?? read(user["tokenFile"])?.trim(), clientCertificate: cert && key ? { cert, key } : undefined },
      ];
    }),
  );
}
