import type { KubernetesObject } from "@lenj/apimachinery";
import { shareFields } from "./shared-fields.js";

const object = (field: string): KubernetesObject => ({
  metadata: { managedFields: [{ manager: "m", operation: "Update", fieldsV1: { "f:spec": { [field]: {} } } }] },
});
const fieldsOf = ({ metadata }: KubernetesObject): unknown => metadata?.managedFields?.[0]?.fieldsV1;

it("lets objects share equal sets of fields, and no others", () => {
  const [a, b, other] = [object("f:a"), object("f:a"), object("f:b")];
  for (const each of [a, b, other, {}]) shareFields(each);
  expect(fieldsOf(b)).toBe(fieldsOf(a));
  expect([fieldsOf(a), fieldsOf(other)]).toEqual([{ "f:spec": { "f:a": {} } }, { "f:spec": { "f:b": {} } }]);
});
