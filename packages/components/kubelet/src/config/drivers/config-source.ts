import { readFile } from "node:fs/promises";
import type { KubeletOptions } from "../../options.js";
import { withConfiguration } from "../config-file.js";

/** Options with what the file behind --config sets. Rejects with an error that names the file and what is wrong with it. */
export async function withConfigFile(options: KubeletOptions, warn: (message: string) => void = () => {}): Promise<KubeletOptions> {
  const path = options.config;
  if (path === "") return options;
  try {
    return withConfiguration(options, await readFile(path), warn);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const why = code === "ENOENT" ? `open ${path}: no such file or directory` : message;
    throw new Error(`failed to load kubelet config file, path: ${path}, error: ${why}`, { cause });
  }
}
