// What the definition of a custom resource says of a migration: that one runs, and afterwards that only the present version is still stored.
//
// D1. Old versions are taken off the list only if the definition is as it was when the migration began: else objects may have been written in
//     another version since.

import { formatTime } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import { type ApiClient, isConflict, isNotFound, type KubeObject } from "@lenj/client";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { isTrue, type Migration } from "./steps.js";

const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" } as const;
const fieldManager = "migration-runner-controller";
const condition = "StorageMigrating";
/** The definition may change between reading and writing it. */
const attemptsMax = 5;

type Definition = apiextensionsv1.CustomResourceDefinition;
type Decide = (
  definition: Definition,
) => { readonly status: "True" | "False"; readonly reason: string; readonly message: string } & Partial<
  Pick<apiextensionsv1.CustomResourceDefinitionStatus, "storedVersions">
>;

export function sayThatItRuns(client: ApiClient, migration: Migration, nowMs: number, signal: AbortSignal): Promise<void> {
  const message = `Migration ${migration.metadata?.name ?? ""} is running`;
  return applyStatus({ client, migration, nowMs, signal }, () => ({ status: "True", reason: "MigrationRunning", message }));
}

export function sayHowItEnded(client: ApiClient, migration: Migration, nowMs: number, signal: AbortSignal): Promise<void> {
  return applyStatus({ client, migration, nowMs, signal }, ({ metadata, spec, status }) => {
    const running = status?.conditions?.find(({ type }) => type === condition);
    const isSame = running?.observedGeneration === metadata?.generation; // D1
    const stored = spec.versions.filter(({ storage }) => storage).map(({ name }) => name);
    const versions = isSame ? { storedVersions: stored } : {};
    if (!isTrue(migration, "Succeeded")) return { status: "False", reason: "MigrationFailed", message: "The migration has failed" };
    const message = isSame
      ? "The migration has succeeded and the stored versions have been updated"
      : "The migration has succeeded but the stored versions have not been updated due to a generation mismatch";
    return { status: "False", reason: "MigrationSucceeded", message, ...versions };
  });
}

interface Occasion {
  readonly client: ApiClient;
  readonly migration: Migration;
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

async function applyStatus({ client, migration, nowMs, signal }: Occasion, decide: Decide): Promise<void> {
  const { resource = "", group = "" } = migration.spec?.resource ?? {};
  if (group === "") return;
  const name = `${resource}.${group}`;
  for (let attempt = 1; ; attempt++) {
    const definition = await client.get<Definition & KubeObject>(definitions, { name }, { signal }).catch(ignoring(isNotFound));
    if (definition === undefined) return; // A resource of the api-server's own.
    const { resourceVersion, generation } = definition.metadata ?? {};
    const { storedVersions, ...said } = decide(definition);
    const conditions = [{ type: condition, ...said, lastTransitionTime: formatTime(nowMs), observedGeneration: generation }];
    const body = {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name, resourceVersion },
      status: { conditions, ...(storedVersions !== undefined && { storedVersions }) },
    };
    try {
      await client.patch(definitions, { name }, { type: "apply", force: true, body }, { subresource: "status", fieldManager, signal });
      return;
    } catch (error) {
      if (!isConflict(error) || attempt === attemptsMax) throw error;
    }
  }
}
