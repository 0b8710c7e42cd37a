// AppArmor profiles of containers that ask for one: the node's own by name, or the runtime's default.
//
// A1. The default is loaded when the first container wants it, and stays in the kernel: containers outlive this process.
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import type { SecurityProfile } from "@lenj/proto/cri";
import { appArmorProfileOf, defaultAppArmorName, defaultAppArmorText } from "../../core/apparmor.js";
import { RuntimeError } from "../../core/errors.js";

const profilesFile = "/sys/kernel/security/apparmor/profiles";
const parserMsMax = 30_000;

/** Resolves when the kernel has the profile. Rejects with RuntimeError, in containerd's words. */
export async function provideAppArmorProfile(wanted: SecurityProfile | undefined): Promise<void> {
  const name = appArmorProfileOf(wanted);
  if (name === undefined) return;
  const loaded = await readFile(profilesFile, "utf8").catch(() => undefined);
  if (loaded === undefined) throw refusal("apparmor is not supported");
  // A line is "name (mode)".
  if (loaded.split("\n").some((line) => line.slice(0, line.lastIndexOf(" (")) === name)) return;
  if (name !== defaultAppArmorName) throw refusal(`apparmor profile not found ${name}`);
  await new Promise<void>((resolve, reject) => {
    const parser = execFile("apparmor_parser", ["--replace", "--skip-cache"], { timeout: parserMsMax }, (error) =>
      error === null ? resolve() : reject(refusal(`load apparmor profile ${name}: ${error.message.trim()}`)),
    );
    // Its end says why it did not read.
    parser.stdin?.on("error", () => {}).end(defaultAppArmorText);
  });
}

const refusal = (reason: string): RuntimeError => new RuntimeError("INVALID_ARGUMENT", `failed to generate apparmor spec opts: ${reason}`);
