import { isLabelValue } from "./names.js";

it("counts the length of a name in bytes", () => {
  expect(isLabelValue("é".repeat(32))).toContain("must be no more than 63 bytes");
  expect(isLabelValue("é".repeat(31))).not.toContain("must be no more than 63 bytes");
});
