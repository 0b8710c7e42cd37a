import type { Check } from "../../check.js";
import type { Testbed, TestbedOptions } from "../../testbed.js";
import { startInProcessTestbed } from "./in-process-testbed.js";

/** Rejects with CheckError if the setup cannot be applied. */
export async function startTestbed(check: Check, options: TestbedOptions): Promise<Testbed> {
  if (options.lab === undefined) return await startInProcessTestbed(check, options);
  return await (await import("./lab-testbed.js")).startLabTestbed(check, options.lab, options);
}
