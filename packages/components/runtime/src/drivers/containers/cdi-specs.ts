// Reads the CDI specs when a container requests a device.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { attempt, type Logger } from "@lenj/base";
import type { CDISpec } from "../../core/cdi.js";

/** The later one wins. Upstream: cdi.DefaultSpecDirs. */
const directories = ["/etc/cdi", "/var/run/cdi"];

export function readCDISpecs(logger: Logger): CDISpec[] {
  return directories.flatMap((directory) =>
    namesIn(directory).flatMap((name) => {
      try {
        const text = readFileSync(join(directory, name), "utf8");
        const spec = (name.endsWith(".json") ? JSON.parse(text) : parseYAML(text).value) as CDISpec | null;
        return Array.isArray(spec?.devices) ? [spec] : [];
      } catch (error) {
        logger.warn("Cannot read a CDI spec", { file: join(directory, name), error: (error as Error).message });
        return [];
      }
    }),
  );
}

function namesIn(directory: string): string[] {
  return (attempt(() => readdirSync(directory)) ?? []).filter((name) => /\.(json|ya?ml)$/.test(name)).sort();
}
