import { formatFieldError } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { validateEvent, validateNewEvent } from "./validation.js";

const event = (namespace: string, about: string | undefined, fields: Partial<corev1.Event> = {}): corev1.Event => ({
  metadata: { name: "e", namespace },
  involvedObject: { kind: "Pod", name: "p", ...(about !== undefined && { namespace: about }) },
  ...fields,
});
const stamped = {
  eventTime: "2026-01-01T00:00:00.000000Z",
  reportingComponent: "a.b/c",
  reportingInstance: "i",
  action: "Run",
  reason: "R",
};

it.each<[corev1.Event, boolean]>([
  [event("a", "a"), true],
  [event("a", "b"), false],
  [event("a", undefined), false],
  [event("default", undefined), true],
  [event("kube-system", undefined, stamped), true],
  [event("a", undefined, stamped), false],
])("an event lives beside its object: %j", (object, isFine) => {
  expect(validateEvent(object).map(({ field }) => field)).toEqual(isFine ? [] : ["involvedObject.namespace"]);
});

it("asks events of the younger form for all that they should tell", () => {
  expect(validateNewEvent(event("a", "a", { ...stamped, type: "Normal" }))).toEqual([]);
  const old = event("a", "a", { ...stamped, action: "", message: "x".repeat(1025), count: 2 });
  expect(validateNewEvent(old).map(formatFieldError)).toEqual([
    "action: Required value",
    'message: Invalid value: "": can have at most 1024 characters',
    'type: Invalid value: "": has invalid value: ',
    'count: Invalid value: "": needs to be unset',
  ]);
});
