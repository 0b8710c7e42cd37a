// Storage version migrations: all objects of a resource are written again, after a change of the stored version or of the key for encryption.
//
// M1. What was reached is in the status before the next step begins: a restart at any point goes on from there.
// M2. One migration of a resource runs at a time, the oldest first.
// No defineController: the objects that are written are read page by page, and are in no cache.
import { messageOf } from "@lenj/base";
import { type ApiClient, type KubeObject, resources } from "@lenj/client";
import type { Controller, ControllerContext } from "../../controller-context.js";
import type { CatalogEntry } from "../../core/resource-catalog.js";
import { parseTime } from "../../core/time.js";
import { makeLoop } from "../../make-loop.js";
import { sayHowItEnded, sayThatItRuns } from "./definition-status.js";
import { isPassing, rewriteAll } from "./rewrite.js";
import { isOfSameResource, type Migration, nextStep, withCondition } from "./steps.js";

const verbsNeeded = ["update", "patch", "list"] as const;
/** A resource may be served only moments after its migration was asked for. */
const unknownForMs = 60_000;
const catalogAgeMaxMs = 2_000;

export function createStorageVersionMigrator(context: ControllerContext): Controller {
  const { client, clock } = context;
  const migrations = context.informers.informer<Migration>(resources.storageVersionMigrations);
  const write = async (migration: Migration, signal: AbortSignal): Promise<void> =>
    void (await client.update<Migration>(resources.storageVersionMigrations, migration, { subresource: "status", signal }));
  const fail = (migration: Migration, message: string, signal: AbortSignal): Promise<void> =>
    write(
      withCondition(migration, { type: "Failed", status: "True", reason: "StorageVersionMigrationFailed", message }, clock.wallMs()),
      signal,
    );

  const loop = makeLoop(context, {
    name: "storage_version_migrator",
    workers: 5,
    caches: [migrations],
    objectOf: (object) => ({ kind: "StorageVersionMigration", object }),
    reconcile: async (name, signal) => {
      const migration = migrations.lister.getByKey(name);
      if (migration === undefined) return undefined;
      const step = nextStep(migration, migrations.lister.list());
      if (step === undefined) return undefined;
      const nowMs = clock.wallMs();
      if (step === "begin") {
        await sayThatItRuns(client, migration, nowMs, signal);
        const running = { type: "Running", status: "True", reason: "MigrationRunning", message: "The migration is running" } as const;
        await write(withCondition(migration, running, nowMs), signal);
        return undefined;
      }
      if (step === "end") {
        await sayHowItEnded(client, migration, nowMs, signal);
        const ended = { type: "Running", status: "False", reason: "MigrationCompleted", message: "Migration completed" } as const;
        await write(withCondition(migration, ended, nowMs), signal);
        return undefined;
      }
      const entry = await find(migration, signal);
      if (entry === undefined) {
        const ageMs = nowMs - (parseTime(migration.metadata?.creationTimestamp) ?? 0);
        if (ageMs < unknownForMs) return { requeueAfterMs: catalogAgeMaxMs };
        await fail(migration, "resource does not exist in discovery", signal);
      } else if (!verbsNeeded.every((verb) => entry.verbs.includes(verb))) {
        const resource = `${entry.group}/${entry.version}, Resource=${entry.resource}`;
        await fail(migration, `resource "${resource}" does not support discovery operations: [${verbsNeeded.join(" ")}]`, signal);
      } else if (step === "checkpoint") {
        const resourceVersion = await latestVersion(client, entry, signal);
        await write({ ...migration, status: { ...migration.status, resourceVersion } }, signal);
      } else await rewrite(migration, entry, signal);
      return undefined;
    },
  });

  async function find({ spec }: Migration, signal: AbortSignal): Promise<CatalogEntry | undefined> {
    const { entries } = await context.catalog.read({ maxAgeMs: catalogAgeMaxMs, signal });
    const { group = "", resource } = spec?.resource ?? {};
    return entries.find((entry) => entry.group === group && entry.resource === resource);
  }

  async function rewrite(migration: Migration, entry: CatalogEntry, signal: AbortSignal): Promise<void> {
    try {
      await rewriteAll({ client, entry, checkpoint: migration.status?.resourceVersion ?? "", signal });
    } catch (error) {
      if (signal.aborted || isPassing(error)) throw error;
      await fail(migration, `migration encountered unhandled error: ${messageOf(error)}`, signal);
      return;
    }
    const succeeded = { type: "Succeeded", status: "True", reason: "StorageVersionMigrationSucceeded", message: "" } as const;
    await write(withCondition(migration, succeeded, clock.wallMs()), signal);
  }

  const enqueue = (migration: Migration): void => loop.queue.add(migration.metadata?.name ?? "");
  /** The end of one may be the beginning of another. */
  const enqueueRivals = (migration: Migration): void => {
    for (const other of migrations.lister.list()) if (isOfSameResource(other, migration)) enqueue(other);
  };
  migrations.addHandler({ onAdd: enqueue, onUpdate: (_, migration) => enqueueRivals(migration), onDelete: enqueueRivals });
  return loop;
}

async function latestVersion(client: ApiClient, { group, version, resource }: CatalogEntry, signal: AbortSignal): Promise<string> {
  return (await client.list<KubeObject>({ group, version, resource }, { limit: 1, signal })).resourceVersion;
}
