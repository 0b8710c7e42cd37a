// Reads the CDI specs when a container requests a device.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseYAML } from "@lenj/apimachinery/yaml";
import type { Logger } from "@lenj/base";
import type { CDISpec } from "../../core/cdi.js";

/** The later one wins. Upstream: cdi.DefaultSpecDirs. */
const folders = ["/etc/cdi", "/var/run/cdi"];

export function readCDISpecs(logger: Logger): CDISpec[] {
  return folders.flatMap((folder) =>
    namesIn(folder).flatMap((name) => {
      try {
        const text = readFileSync(join(folder, name), "utf8");
        const spec = (name.endsWith(".json") ? JSON.parse(text) : parseYAML(text).value) as CDISpec | null;
        return Array.isArray(spec?.devices) ? [spec] : [];
      } catch (error) {
        logger.warn("Cannot read a CDI spec", { file: join(folder, name), error: (error as Error).message });
        return [];
      }
    }),
  );
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
      .filter((name) => /\.(json|ya?ml)$/.test(name))
      .sort();
  } catch {
    // No vendor has been here.
    return [];
  }
}
