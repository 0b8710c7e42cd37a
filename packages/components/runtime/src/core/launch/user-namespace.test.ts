import { hostIDOf } from "./user-namespace.js";

const mappings = [
  { containerID: 0, hostID: 131_072, length: 1000 },
  { containerID: 1000, hostID: 5, length: 1 },
];

it.each([
  [0, 131_072],
  [999, 132_071],
  [1000, 5],
  [1001, 65_534],
])("user %d of the pod is %d on the node", (id, expected) => expect(hostIDOf(mappings, id)).toBe(expected));
