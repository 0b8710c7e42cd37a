import { FieldPath } from "@lenj/apimachinery";
import { validateFieldRef } from "./env-validation.js";

it("knows a pod's fields in version v1 alone", () => {
  const errorsOf = (apiVersion: string) =>
    validateFieldRef({ apiVersion, fieldPath: "metadata.name" }, FieldPath.of("fieldRef"), ["metadata.name"]);
  expect(errorsOf("v1")).toEqual([]);
  expect(errorsOf("v2")).toMatchObject([{ body: expect.stringContaining("error converting fieldPath: unsupported pod version: v2") }]);
});
