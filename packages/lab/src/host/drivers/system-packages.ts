// Finds the system commands that a lab needs, and installs the missing ones.
import { findProgram } from "@lenj/base/programs";
import { type RequiredCommand, requiredCommands } from "../requirements.js";
import { run } from "./run.js";

export const missingCommands = (): RequiredCommand[] => requiredCommands.filter(({ command }) => findProgram(command) === undefined);

/** Installs the Debian packages of the missing commands. Does nothing without apt-get, or if only optional commands are missing. */
export async function installMissing(onProgress: (text: string) => void): Promise<void> {
  const missing = missingCommands();
  if (missing.every(({ isOptional }) => isOptional) || findProgram("apt-get") === undefined) return;
  const packages = [...new Set(missing.map(({ debianPackage }) => debianPackage))];
  onProgress(`installing ${packages.join(", ")}`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  await run("apt-get", ["update"], { env });
  await run("apt-get", ["install", "--yes", "--no-install-recommends", ...packages], { env });
}
