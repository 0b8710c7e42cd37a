import { formatFieldError } from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { validateResourceSlice } from "./validation.js";

const spec = { driver: "d", pool: { name: "p", generation: 1, resourceSliceCount: 1 }, nodeName: "n" } as resourcev1.ResourceSliceSpec;
const messagesOf = (changes: object): string[] =>
  validateResourceSlice({ spec: { ...spec, ...changes } }).map((error) => formatFieldError(error).replace(/^spec\.?/, ""));

it("asks of a slice whose devices it shows, and where", () => {
  expect(messagesOf({})).toEqual([]);
  expect(validateResourceSlice({} as resourcev1.ResourceSlice).map(({ field }) => field)).toEqual([
    ...["spec.driver", "spec.pool.name", "spec.pool.resourceSliceCount", "spec"],
  ]);
  expect(messagesOf({ allNodes: true })).toHaveLength(1);
  expect(validateResourceSlice({ spec: { ...spec, driver: "e", nodeName: "m" } }, { spec })).toHaveLength(2);
  expect(messagesOf({ devices: [], sharedCounters: [] })).toEqual([
    ': Invalid value: "": only one of `sharedCounters` or `devices` is allowed',
  ]);
});

const shared = (requestPolicy: object) => ({
  allowMultipleAllocations: true,
  capacity: { memory: { value: "8Gi", requestPolicy } },
});

it.each<[string, object, string[]]>([
  [
    "everything that it may say",
    {
      attributes: { "example.com/model": { string: "x" }, driver: { version: "1.2.3-rc.1+a" }, cores: { int: 4 } },
      ...shared({ default: "1Gi", validRange: { min: "1Gi", max: "8Gi", step: "1Gi" } }),
      taints: [{ key: "broken", effect: "NoSchedule" }],
      consumesCounters: [{ counterSet: "a", counters: { memory: { value: "1" } } }],
      bindingConditions: ["ready"],
      bindingFailureConditions: ["failed"],
    },
    [],
  ],
  ["no value", { attributes: { a: {} } }, ['attributes[a]: Invalid value: "": exactly one value must be specified']],
  ["two values", { attributes: { a: { int: 1, bool: true } } }, [expect.stringContaining("exactly one value must be specified")]],
  ["a short version", { attributes: { a: { version: "1.2" } } }, [expect.stringContaining("semver.org spec 2.0.0")]],
  ["a name with a dash", { attributes: { "a-b": { int: 1 } } }, [expect.stringContaining("a valid C identifier")]],
  ["a name without its domain", { capacity: { "/a": { value: "1" } } }, ['capacity: Invalid value: "": the domain must not be empty']],
  ["an unknown effect", { taints: [{ key: "a", effect: "Never" }] }, [expect.stringMatching(/^taints\[0\].effect: Unsupported value/)]],
  [
    "counters of no set",
    { consumesCounters: [{ counters: {} }] },
    ["consumesCounters[0].counterSet: Required value", "consumesCounters[0].counters: Required value"],
  ],
  ["a place of its own", { allNodes: true }, [expect.stringContaining("can only be set if `perDeviceNodeSelection` is set to true")]],
  ["what to wait for alone", { bindingConditions: ["ready"] }, [expect.stringContaining("bindingFailureConditions are required")]],
  [
    "a policy for one",
    { capacity: { memory: { value: "1", requestPolicy: {} } } },
    ["capacity[memory].requestPolicy: Forbidden: allowMultipleAllocations must be true"],
  ],
  [
    "too large an option",
    shared({ default: "1Gi", validValues: ["1Gi", "9Gi"] }),
    ['capacity[memory].requestPolicy.validValues[1]: Invalid value: "9Gi": option is larger than capacity value: 8Gi'],
  ],
  [
    "steps that miss the usual amount",
    shared({ default: "4", validRange: { min: "1", step: "2" } }),
    ['capacity[memory].requestPolicy.validRange.step: Invalid value: "4": value is not a multiple of a given step (2) from (1)'],
  ],
])("a device with %s", (_, device, messages) => {
  expect(
    messagesOf({ devices: [{ name: "a", ...device }] }).map((message) => message.replace("devices[0].", "").replace("devices[0]: ", "")),
  ).toEqual(messages);
});

it("takes fewer devices where they say more", () => {
  const devices = (count: number, more: object = {}) => Array.from({ length: count }, (_, n) => ({ name: `d${n}`, ...more }));
  expect(messagesOf({ devices: devices(128) })).toEqual([]);
  expect(messagesOf({ devices: devices(65, { taints: [{ key: "a", effect: "None" }] }) })).toEqual([
    "devices: Too many: 65: must have at most 64 items",
  ]);
});
