// Drops the fields whose feature gate is off from objects that are written. Pure.
//
// G1. As upstream, such a field stays in the schema: strict validation accepts it, and OpenAPI shows it.
// G2. An object that already uses a gate keeps all its fields, so that turning a gate off destroys nothing.
// G3. A resource without such fields keeps its declaration, and costs nothing.
import { formatAPIVersion, type KubernetesObject, type ResourceDeclaration, type UpdateStrategy } from "@lenj/apimachinery";
import type { SchemaTable } from "@lenj/apimachinery/schema";
import { isRecord } from "@lenj/base";
import { type Emulation, isGateOn } from "@lenj/component-base/emulation";
import { type Drop, irregularDrops, isUntouched } from "./irregular-drops.js";

type Owner = Record<string, unknown>;
/** Visits each part of a value that may have something to drop. */
type Walk = (value: unknown, visit: (owner: Owner, drop: Drop) => void) => void;
type Step = (owner: Owner, visit: Parameters<Walk>[1]) => void;

const isSet = (value: unknown): boolean => value !== undefined && value !== null && !(isRecord(value) && Object.keys(value).length === 0);

const fieldDrop = (name: string, gate: string): Drop => ({
  gate,
  isUsed: (owner) => isSet(owner[name]),
  drop(owner) {
    if (owner[name] !== undefined) delete owner[name];
  },
});

export function withoutGatedFields(
  declarations: readonly ResourceDeclaration[],
  table: SchemaTable,
  emulation: Emulation,
): ResourceDeclaration[] {
  const { release } = emulation;
  const stepOf =
    (drop: Drop): Step =>
    (owner, visit) =>
      visit(owner, drop);
  const walks = new Map<string, Walk | undefined>();
  const walkOf = (owner: string): Walk | undefined => {
    if (walks.has(owner)) return walks.get(owner);
    // The only recursive type, JSONSchemaProps, has no gated fields.
    walks.set(owner, undefined);
    const irregular = (irregularDrops[owner] ?? []).filter(({ gate, since = release }) => since <= release && !isGateOn(gate, emulation));
    const marked = (table.types[owner]?.fields ?? []).flatMap(({ name, type, shape, inline, gate }): Step[] => {
      if (isUntouched(owner, name, release)) return [];
      if (gate !== undefined && !isGateOn(gate, emulation)) return [stepOf(fieldDrop(name, gate))];
      const below = walkOf(type);
      if (below === undefined || inline) return below ? [below] : [];
      return [
        ({ [name]: member }, visit) => {
          if (shape === undefined) below(member, visit);
          else if (member) for (const element of Object.values(member)) below(element, visit);
        },
      ];
    });
    const steps = [...irregular.map(stepOf), ...marked];
    if (steps.length > 0)
      walks.set(owner, (value, visit) => {
        if (isRecord(value)) for (const step of steps) step(value, visit);
      });
    return walks.get(owner);
  };
  // Read from the table, because compiling every kind's schema would slow the start.
  const kinds = new Map(
    Object.entries(table.types).flatMap(([name, { kind }]) => (kind ? [[`${kind}/${name.split(".").at(-1)}`, name]] : [])),
  );
  return declarations.map((declaration) => {
    const { group, version, kind } = declaration.gvk;
    const walk = walkOf(kinds.get(`${formatAPIVersion(group, version)}/${kind}`) ?? "");
    return walk === undefined ? declaration : dropping(declaration, walk);
  });
}

function dropping(declaration: ResourceDeclaration, walk: Walk): ResourceDeclaration {
  const drop = (object: KubernetesObject, old?: KubernetesObject): void => {
    const used = new Set<string>();
    walk(old, (owner, one) => one.isUsed(owner) && used.add(one.gate));
    walk(object, (owner, one) => used.has(one.gate) || one.drop(owner));
  };
  const onUpdate = <S extends UpdateStrategy>(strategy: S): S => ({
    ...strategy,
    prepareForUpdate: (object, old, context) => {
      drop(object, old);
      strategy.prepareForUpdate?.(object, old, context);
    },
  });
  return {
    ...declaration,
    strategy: {
      ...onUpdate(declaration.strategy),
      prepareForCreate: (object, context) => {
        drop(object);
        declaration.strategy.prepareForCreate?.(object, context);
      },
    },
    subresources: declaration.subresources.map((one) => (one.strategy ? { ...one, strategy: onUpdate(one.strategy) } : one)),
  };
}
