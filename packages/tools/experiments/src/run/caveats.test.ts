import { sharedProcesses } from "./caveats.js";

test("a fault on a shared process names the other components in it", () => {
  const processes = Object.entries({ a: 7, b: 7, c: 7, alone: 8, virtual: null, too: null }).map(([name, pid]) => ({ name, pid }));
  const faults = [
    { type: "kill", target: "a" },
    { type: "throttle", target: "b" },
    { type: "kill", target: "alone" },
    { type: "kill", target: "virtual" },
  ] as const;
  expect(sharedProcesses(faults, processes)).toEqual(["a failing alone (b and c shared its process and its faults)"]);
});
