// Executes steps through the API, in the same way on every testbed.

import { parseAPIVersion } from "@lenj/apimachinery";
import { ignoring, succeeds } from "@lenj/base";
import { type ApiClient, isNotFound, type KubeObject, type ObjectKey, type ServedResource } from "@lenj/client";
import { compileCondition } from "@lenj/experiments/conditions";
import { defined, suggest } from "@lenj/lab";
import type { Step, Target } from "../check.js";
import { targetOf } from "./objects.js";

export const fieldManager = "lenj-check-operator";

export interface AdministratorPorts {
  readonly client: ApiClient;
  readonly discover: () => Promise<readonly ServedResource[]>;
  /** Only `run` steps need it. */
  run?(command: { readonly argv: readonly string[]; readonly namespace: string }, signal: AbortSignal): Promise<unknown>;
  /** Called with an existing object before it is changed or deleted. Throws to refuse that. */
  guard?(object: KubeObject): void;
  onCreated?(object: KubeObject): void;
}

export class Administrator {
  constructor(readonly ports: AdministratorPorts) {}

  /** False if the step must be tried again later. */
  async execute(step: Step, signal: AbortSignal): Promise<boolean> {
    switch (step.type) {
      case "apply":
        for (const object of step.objects) if ((await this.apply(object, step.namespace)).metadata?.deletionTimestamp) return false;
        return true;
      case "delete": {
        let count = 0;
        for (const target of step.targets) if (await this.delete(target)) count++;
        // Some may have been deleted by an earlier attempt, or with their owner.
        if (count === 0) throw new Error(`${step.targets.map(formatTarget).join(", ")} not found`);
        return true;
      }
      case "patch": {
        const { resource, key, found } = await this.find(step.target);
        if (found !== undefined) this.ports.guard?.(found);
        await this.ports.client.patch(resource, key, step.patch, {
          fieldManager,
          fieldValidation: "Strict",
          signal,
          ...defined({ subresource: step.subresource }),
        });
        return true;
      }
      case "wait": {
        const { found } = await this.find(step.target);
        return step.condition === undefined ? found === undefined : found !== undefined && holds(step.condition, found);
      }
      case "run":
        await this.ports.run?.(step, signal);
        return true;
    }
  }

  /** A terminating object is returned unchanged, because the change would be deleted with it. */
  async apply(object: KubeObject, namespace: string): Promise<KubeObject> {
    const { resource, key, found } = await this.find(targetOf(object, namespace));
    if (found !== undefined) this.ports.guard?.(found);
    if (found?.metadata?.deletionTimestamp) return found;
    // A manifest that was exported from a cluster has that cluster's metadata.
    const { managedFields: _fields, resourceVersion: _version, uid: _uid, namespace: _namespace, ...metadata } = object.metadata ?? {};
    const body = { ...object, metadata: { ...metadata, ...key } };
    const applied = await this.ports.client.patch(
      { ...resource, ...parseAPIVersion(object.apiVersion ?? "") },
      key,
      { type: "apply", force: true, body },
      { fieldManager },
    );
    if (found === undefined) this.ports.onCreated?.(applied);
    return applied;
  }

  /** False if the object does not exist. */
  async delete(target: Target): Promise<boolean> {
    const { resource, key, found } = await this.find(target);
    if (found === undefined) return false;
    this.ports.guard?.(found);
    await this.ports.client.delete(resource, key, { propagationPolicy: "Background" }).catch(ignoreNotFound);
    return true;
  }

  async find({ kind, namespace, name }: Target): Promise<{ resource: ServedResource; key: ObjectKey; found: KubeObject | undefined }> {
    const served = await this.ports.discover();
    const findBy = (wordsOf: (one: ServedResource) => readonly string[]): ServedResource | undefined =>
      served.find((one) => wordsOf(one).some((word) => [word, `${word}.${one.group}`].includes(kind.toLowerCase())));
    const resource = findBy((one) => [one.kind.toLowerCase(), one.resource]) ?? findBy(({ shortNames = [] }) => shortNames);
    if (resource === undefined) {
      const hint = suggest(
        kind,
        served.map((one) => one.kind),
      );
      throw new Error(`the cluster has no kind "${kind.replace(/\.$/, "")}".${hint || " Add its CRD to `setup`."}`);
    }
    const key = resource.namespaced ? { namespace, name } : { name };
    return { resource, key, found: await this.ports.client.get(resource, key).catch(ignoreNotFound) };
  }
}

const formatTarget = ({ kind, name }: Target): string => `${kind.split(".")[0]}/${name}`;

export const ignoreNotFound = ignoring(isNotFound);

/** A field that is not set yet makes the condition false. */
function holds(condition: string, object: KubeObject): boolean {
  return succeeds(() => compileCondition(condition, "object")(object));
}
