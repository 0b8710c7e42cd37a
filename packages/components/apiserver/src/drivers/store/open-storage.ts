// The store as the server's flags describe it.
import { randomBytes } from "node:crypto";
import { getOrInsert } from "@lenj/base";
import type { ComponentContext } from "@lenj/component-base";
import type { EtcdClient } from "@lenj/etcd-client";
import type { ObjectStorage } from "../../core/storage.js";
import { allResources } from "../../emulation/index.js";
import { type EncryptionRule, type KeyServiceSettings, parseEncryptionConfiguration } from "../../encryption/configuration.js";
import { EncryptedStorage } from "../../encryption/encrypted-storage.js";
import { GuardedKeys } from "../../encryption/guarded-keys.js";
import type { APIServerOptions } from "../../options.js";
import { readTextFile } from "../files/text-file.js";
import { watchFile } from "../files/watched-file.js";
import { connectKeyService } from "../outbound/key-service.js";
import { EtcdStorage } from "./etcd-storage.js";

const keyCheckEveryMs = 10_000;

export interface OpenedStorage {
  readonly storage: ObjectStorage;
  close(): void;
}

export function openStorage(
  client: EtcdClient,
  options: APIServerOptions,
  keyRoot: string,
  { clock, logger, random }: Pick<ComponentContext, "clock" | "logger" | "random">,
): OpenedStorage {
  const plain = new EtcdStorage(client, clock, options.etcdServers, logger, keyRoot);
  const file = options.encryptionProviderConfig;
  const text = readTextFile(file);
  if (text === undefined) return { storage: plain, close: () => {} };
  const places = new Map(
    allResources.flatMap(({ storage, plural, gvk }) =>
      storage === undefined ? [] : [[storage.prefix, { group: gvk.group, resource: plural }] as const],
    ),
  );
  // Kept until the end: writes under way may still need a service that the configuration no longer names.
  const services = new Map<string, GuardedKeys>();
  const keysOf = (settings: KeyServiceSettings): GuardedKeys => {
    const id = JSON.stringify(settings);
    return getOrInsert(services, id, () => {
      const service = connectKeyService(settings, random);
      return new GuardedKeys({ name: settings.name, service, clock, draw: randomBytes, logger });
    });
  };
  const read = (content: string): readonly EncryptionRule[] => {
    try {
      return parseEncryptionConfiguration(content, keysOf);
    } catch (cause) {
      throw new Error(`Cannot use ${file}: ${(cause as Error).message}`, { cause });
    }
  };
  const storage = new EncryptedStorage(plain, { rules: read(text), keyRoot, places, draw: randomBytes, logger });
  const isWatched = options.encryptionProviderConfigAutomaticReload;
  const stopWatching = isWatched ? watchFile(file, (content) => storage.replaceRules(read(content)), logger) : () => {};
  // A key is rotated by writing each object unchanged, which reaches the store only once the new key is known.
  const checkKeys = (): void => void storage.checkKeys().catch((error: unknown) => logger.warn("A KMS provider is unhealthy", { error }));
  const checking = setInterval(checkKeys, keyCheckEveryMs).unref();
  return {
    storage,
    close: () => {
      clearInterval(checking);
      stopWatching();
      for (const keys of services.values()) keys.close();
    },
  };
}
