// Runs credential provider plugins and caches their responses.

import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Clock, Logger } from "@lenj/base";
import { outcomeOf } from "@lenj/base";
import {
  type CredentialProvider,
  isAskedFor,
  type ProvidedCredentials,
  parseProviders,
  parseResponse,
} from "../core/credential-provider.js";
import { registryOf } from "../core/image-name.js";

const responseMsMax = 60_000;

export interface CredentialPrograms {
  /** Returns documents in docker's config format. A plugin that fails is logged and skipped. */
  configsFor(image: string): Promise<readonly string[]>;
}

/** Throws Error that names the file and what is wrong in it. */
export function openCredentialPrograms(
  options: { readonly file: string; readonly directory: string },
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): CredentialPrograms {
  const { file, directory } = options;
  let providers: readonly CredentialProvider[];
  try {
    providers = parseProviders(readFileSync(file));
  } catch (cause) {
    throw new Error(`failed to read credential provider config ${file}: ${(cause as Error).message}`, { cause });
  }
  const kept = new Map<string, ProvidedCredentials & { readonly endMs: number }>();
  const ask = async (provider: CredentialProvider, image: string): Promise<string[]> => {
    const nowMs = clock.monotonicMs();
    for (const key of [image, registryOf(image), "*"]) {
      const found = kept.get(`${provider.name} ${key}`);
      if (found !== undefined && found.endMs > nowMs) return [found.config];
    }
    try {
      const response = parseResponse(provider, image, await run(join(directory, provider.name), provider, image));
      if (response.cacheMs > 0) kept.set(`${provider.name} ${response.cacheKey}`, { ...response, endMs: nowMs + response.cacheMs });
      return [response.config];
    } catch (error) {
      logger.warn("Failed getting credential from external registry credential provider", { provider: provider.name, image, error });
      return [];
    }
  };
  return {
    configsFor: async (image) =>
      (await Promise.all(providers.filter((one) => isAskedFor(one, image)).map((one) => ask(one, image)))).flat(),
  };
}

async function run(program: string, { apiVersion, args, env }: CredentialProvider, image: string): Promise<string> {
  const child = spawn(program, args, {
    env: { ...process.env, ...env },
    signal: AbortSignal.timeout(responseMsMax),
    killSignal: "SIGKILL",
  });
  const { code, stdout, stderr } = await outcomeOf(child, JSON.stringify({ apiVersion, kind: "CredentialProviderRequest", image }));
  if (code !== 0) throw new Error(`exit status ${code}: ${stderr.trim().slice(0, 500)}`);
  return stdout;
}
