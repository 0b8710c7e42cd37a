import { describeFault, faultTypes, parametersOf } from "./descriptors.js";
import type { Fault } from "./fault.js";

const filters = {
  container: "a",
  from: "pod/a",
  direction: "in",
  volume: "a",
  path: "/a",
  methods: "read",
  percent: 5,
  clocks: "CLOCK_TAI",
  names: "a",
  method: "PUT",
  code: 404,
  requestHeaders: "A: b",
  responseHeaders: "A: b",
  verbs: "get",
  resources: "pods",
};
const cases = faultTypes.flatMap((type) => parametersOf(type).flatMap(({ field }) => (field in filters ? [{ type, field }] : [])));

it.each(cases)("the description of a $type shows that $field limits it", ({ type, field }) => {
  const fault = { type, target: "pod/web", response: true } as Fault;
  expect(describeFault({ ...fault, [field]: filters[field as keyof typeof filters] })).not.toBe(describeFault(fault));
});
