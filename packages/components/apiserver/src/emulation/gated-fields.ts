// Drops the fields whose feature gate is off from objects that are written. Pure.
//
// G1. As upstream, such a field stays in the schema: strict validation accepts it, and OpenAPI shows it.
// G2. An object that already uses a gate keeps all its fields, so that turning a gate off destroys nothing.
// G3. A resource without such fields keeps its declaration, and costs nothing.
import type { KubernetesObject, ResourceDeclaration, UpdateStrategy } from "@lenj/apimachinery";
import { createSchemaRegistry, type SchemaTable } from "@lenj/apimachinery/schema";
import { isRecord } from "@lenj/base";

type Visit = (owner: Record<string, unknown>, name: string, gate: string) => void;
/** Visits the gated fields of a value, whether they are set or not. */
type Walk = (value: unknown, visit: Visit) => void;

export function withoutGatedFields(
  declarations: readonly ResourceDeclaration[],
  table: SchemaTable,
  isOn: (gate: string) => boolean,
): ResourceDeclaration[] {
  const schemas = createSchemaRegistry(table);
  const walks = new Map<string, Walk | undefined>();
  const walkOf = (type: string): Walk | undefined => {
    if (walks.has(type)) return walks.get(type);
    // The only recursive type, JSONSchemaProps, has no gated fields.
    walks.set(type, undefined);
    const steps = (table.types[type]?.fields ?? []).flatMap(({ name, type, shape, inline, gate }): Walk[] => {
      if (gate !== undefined && !isOn(gate)) return [(value, visit) => visit(value as Record<string, unknown>, name, gate)];
      const below = walkOf(type);
      if (below === undefined || inline) return below ? [below] : [];
      return [
        (value, visit) => {
          const member = (value as Record<string, object | undefined>)[name];
          for (const element of shape === undefined ? [member] : Object.values(member ?? {})) below(element, visit);
        },
      ];
    });
    if (steps.length > 0)
      walks.set(type, (value, visit) => {
        if (isRecord(value)) for (const step of steps) step(value, visit);
      });
    return walks.get(type);
  };
  // The default release has no gate off, and must not compile its schemas at the start.
  if (Object.values(table.types).every(({ fields }) => fields.every(({ gate }) => gate === undefined || isOn(gate))))
    return [...declarations];
  return declarations.map((declaration) => {
    const walk = walkOf(schemas.kind(declaration.gvk)?.name ?? "");
    return walk === undefined ? declaration : dropping(declaration, walk);
  });
}

const isSet = (value: unknown): boolean => value !== undefined && value !== null && !(isRecord(value) && Object.keys(value).length === 0);

function dropping(declaration: ResourceDeclaration, walk: Walk): ResourceDeclaration {
  const drop = (object: KubernetesObject, old?: KubernetesObject): void => {
    const used = new Set<string>();
    walk(old, (owner, name, gate) => isSet(owner[name]) && used.add(gate));
    walk(object, (owner, name, gate) => used.has(gate) || owner[name] === undefined || delete owner[name]);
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
