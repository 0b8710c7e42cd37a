import { dirname, resolve } from "node:path";
import { parseAdmissionConfiguration } from "../../admission/configuration.js";
import type { PluginRules } from "../../admission/ports.js";
import { readTarget } from "../outbound/webhook-target.js";
import { readTextFile } from "./text-file.js";

/** Files that it names are looked for beside it. Rejects with an Error naming the file that is wrong. */
export async function readAdmissionConfiguration(file: string): Promise<PluginRules> {
  const text = readTextFile(file);
  if (text === undefined) return {};
  const beside = (path: string): string => resolve(dirname(file), path);
  try {
    const { imagePolicy, ...rules } = parseAdmissionConfiguration(text, (path) => readTextFile(beside(path)) ?? "");
    if (imagePolicy === undefined) return rules;
    const { kubeConfigFile, ...policy } = imagePolicy;
    return { ...rules, imagePolicy: { ...policy, target: await readTarget(beside(kubeConfigFile)) } };
  } catch (cause) {
    throw new Error(`Cannot use ${file}: ${(cause as Error).message}`, { cause });
  }
}
