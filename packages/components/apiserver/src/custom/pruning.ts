// A conversion prunes by the schema of the target version, but applies none of its defaults.
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/customresource_handler.go schemaCoercingConverter.
import { isJSONObject } from "@lenj/apimachinery";
import type { JSONSchemaProps } from "@lenj/apimachinery/schema";

/** The schema that only prunes. A null that a default would replace stays, as it does upstream. */
export function withoutDefaults({ default: value, ...props }: JSONSchemaProps): JSONSchemaProps {
  const { properties, items, additionalProperties } = props;
  return {
    ...props,
    ...(value !== undefined && value !== null && { nullable: true }),
    ...(properties && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, child]) => [name, withoutDefaults(child)])),
    }),
    ...(isJSONObject(items) && { items: withoutDefaults(items as JSONSchemaProps) }),
    ...(isJSONObject(additionalProperties) && { additionalProperties: withoutDefaults(additionalProperties as JSONSchemaProps) }),
  };
}
