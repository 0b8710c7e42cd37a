// What a kind answers to a write, for tables of cases.
import {
  beforeCreate,
  beforeUpdate,
  cloneJSON,
  initializeNewObject,
  isStatusError,
  type KubernetesObject,
  type ResourceDeclaration,
} from "@lenj/apimachinery";
import { kubernetesRelease } from "@lenj/base";
import { builtinResources, ruleGates, withFeatures } from "../index.js";
import { context } from "./writes.js";

export interface Write {
  /** The stored object, which makes the write an update. */
  readonly old?: object;
  readonly subresource?: string;
  readonly release?: string;
  readonly gates?: Readonly<Record<string, boolean>>;
}

export function declarationOf(kind: string, { release = kubernetesRelease, gates }: Write = {}): ResourceDeclaration {
  const all: Readonly<Record<string, boolean>> = { ...ruleGates, ...gates };
  const [found] = withFeatures(
    builtinResources.filter(({ gvk }) => gvk.kind === kind),
    release,
    (gate) => all[gate] === true,
  );
  if (found === undefined) throw new Error(`no ${kind}`);
  return found;
}

/** The message of the refusal, or else the warnings. */
export function answerTo(kind: string, given: object, write: Write = {}): string {
  const declaration = declarationOf(kind, write);
  const [object, old] = [given, write.old ?? {}].map((one) => {
    const made = cloneJSON(one) as KubernetesObject;
    made.metadata = { name: "a", ...(declaration.scope === "Namespaced" && { namespace: "default" }), ...made.metadata };
    declaration.defaults(made);
    initializeNewObject(made, context);
    if (write.old !== undefined) Object.assign(made.metadata, { uid: "u", resourceVersion: "1", generation: 1 });
    return made;
  }) as [KubernetesObject, KubernetesObject];
  const strategy = declaration.subresources.find(({ name }) => name === write.subresource)?.strategy ?? declaration.strategy;
  try {
    return (
      write.old === undefined ? beforeCreate(declaration, object, context) : beforeUpdate(declaration, strategy, { object, old, context })
    ).join("\n");
  } catch (error) {
    if (isStatusError(error, "Invalid")) return error.message;
    throw error;
  }
}
