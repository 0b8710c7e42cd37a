import { isProgressReliable } from "./progress-support.js";

it.each([
  ["3.4.23", false],
  ["3.4.31", true],
  ["3.5.0", false],
  ["3.5.12", false],
  ["3.5.13", true],
  ["3.6.0", true],
  ["4.0.0", true],
  ["3.3.27", false],
  ["unknown", false],
])("believes the progress of etcd %s: %s", (version, expected) => expect(isProgressReliable(version)).toBe(expected));
