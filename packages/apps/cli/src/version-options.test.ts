import { checkVersionChange, releaseOf } from "./version-options.js";

it.each([
  ["1.33", "1.33"],
  ["v1.37.0-rc.1", "1.37"],
  ["1.3", undefined],
  ["1.32.9", undefined],
  ["1.360", undefined],
])("reads %s as %s", (text, release) => expect(releaseOf(text)).toBe(release));

it("allows only the next version", () => {
  for (const [from, to] of [["1.33", "1.34"], ["1.35"], [undefined, "1.37"], []]) expect(() => checkVersionChange(from, to)).not.toThrow();
  expect(() => checkVersionChange("1.33", undefined)).toThrow("beginning with --kubernetes-version 1.34");
  expect(() => checkVersionChange(undefined, "1.35")).toThrow("An older version");
});
