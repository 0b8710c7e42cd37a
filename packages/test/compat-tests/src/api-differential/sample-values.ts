// Plausible values for any schema, and the wrong values that replace them.
import type { ScalarSchema, Schema } from "@lenj/apimachinery/schema";

/** Any other year in a response is the server's own clock. */
export const sampleTime = "2020-01-01T00:00:00Z";

/** Strings that have a format, by the name of their field. The first match counts. */
const stringsByName: readonly (readonly [RegExp, string])[] = [
  [/^(ip|.*IPs?|nameservers)$/, "192.0.2.1"],
  [/^(cidrs?|podCIDRs?|loadBalancerSourceRanges|ips)$/, "192.0.2.0/24"],
  [/^except$/, "192.0.2.0/25"],
  [/^url$/, "https://127.0.0.1:1/hook"],
  [/^(mountPath|devicePath|nonResourceURLs)$/, "/sample"],
  [/^(apiVersion|fieldsType)$/, "v1"],
  [/^fieldPath$/, "metadata.name"],
  [/^(expression|rule)$/, "true"],
  [/^(message|value)Expression$/, "'text'"],
  [/^(jsonPath|specReplicasPath)$/, ".spec.sample"],
  [/^statusReplicasPath|labelSelectorPath$/, ".status.sample"],
  [/^iqn$|^initiatorName$/, "iqn.2001-04.com.example:sample"],
  [/^diskURI$/, "https://127.0.0.1:1/sample.vhd"],
  [/^registry$/, "127.0.0.1:1"],
  [/^(finalizers|managedBy|signerName|extendedResourceName)$/, "example.com/sample"],
  [/^(versions?)$/, "1.2.3"],
  [/^shareID$/, "11111111-2222-4333-8444-555555555555"],
  [/^status$/, "True"],
  [/^timeZone$/, "Europe/Berlin"],
  [/^succeededIndexes|completedIndexes$/, "0"],
];

/** A value with only its required fields. `name` is that of the field that holds it. */
export function sampleValue(schema: Schema, name: string): unknown {
  switch (schema.type) {
    case "struct":
      return Object.fromEntries(schema.fields.filter(({ required }) => required).map((f) => [f.name, sampleValue(f.schema, f.name)]));
    case "list":
      return [sampleValue(schema.items, name)];
    case "map":
      return { [schema.values.type === "quantity" ? "memory" : "sample"]: sampleValue(schema.values, name) };
    default:
      return sampleScalar(schema, name);
  }
}

function sampleScalar({ type, strings }: ScalarSchema, name: string): unknown {
  switch (type) {
    case "string": {
      const known = strings?.values.filter((value) => value !== "") ?? [];
      return known.find((value) => value === "In") ?? known[0] ?? stringsByName.find(([names]) => names.test(name))?.[1] ?? "sample";
    }
    case "bool":
      return true;
    case "int32":
    case "int64":
    case "double":
    case "int-or-string":
      return name === "expirationSeconds" ? 3_600 : 1;
    case "bytes":
      return "YQ==";
    case "time":
      return sampleTime;
    case "micro-time":
      return sampleTime.replace("Z", ".000000Z");
    case "duration":
      return "1m0s";
    case "quantity":
      return "1";
    case "schema-or-bool":
    case "schema-or-array":
    case "schema-or-strings":
      return { type: "string" };
    default:
      return { sample: 1 };
  }
}

/** Other values to try in place of `current`: some valid, most not. */
export function otherValues(schema: ScalarSchema, name: string, current: unknown): unknown[] {
  switch (schema.type) {
    case "string":
      return ["", "Not valid!", ...(schema.strings?.values ?? ["other.example", "x".repeat(300), ...otherStrings(name, String(current))])];
    case "bool":
      return [true, false];
    case "int32":
      return [-1, 0, Number(current) + 1, 2 ** 31 - 1];
    case "int64":
      return [-1, 0, Number(current) + 1, 2n ** 63n - 1n];
    case "double":
      return [-0.5, 0];
    case "int-or-string":
      return [-1, 0, 70_000, "150%", "10%", "http"];
    case "quantity":
      return ["-1", "0", "1500u", "3Gi"];
    case "bytes":
      return ["", "Yg=="];
    case "time":
      return ["2020-06-01T00:00:00Z"];
    case "raw":
    case "json":
      return ["text", { other: true }];
    default:
      return [];
  }
}

function otherStrings(name: string, current: string): string[] {
  if (/^[\d.]+\/\d+$/.test(current)) return ["192.0.2.1/24", "192.000.2.0/24", "2001:db8::/64", "2001:DB8:0::/64"];
  if (/^\d+(\.\d+){3}$/.test(current)) return ["192.000.2.1", "::ffff:192.0.2.1", "127.0.0.1", "2001:db8::1", "2001:DB8:0::1"];
  return /path$|^directory$|Profile$/i.test(name) ? ["../up", "/absolute"] : [];
}
