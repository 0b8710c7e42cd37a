import { type FieldError, formatFieldError } from "@lenj/apimachinery";
import { validateAutoscaler } from "../autoscaling/v2/horizontal-pod-autoscaler/validation.js";
import { validateFlowSchema, validatePriorityLevel } from "../flowcontrol/v1/validation.js";
import { validateIngressClass, validateServiceCIDR } from "../networking/v1/class-validation.js";
import { validateAttachment, validateAttributesClass, validateCSINode, validateDriver } from "../storage/v1/validation.js";

type Validate = (object: never, old?: never) => FieldError[];
const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
const cpu = { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } };
const subjects = [{ kind: "User", user: { name: "a" } }];
const resourceRules = [{ verbs: ["get"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"] }];
const source = { persistentVolumeName: "v" };

it.each<[string, Validate, object, string[]]>([
  ["an autoscaler", validateAutoscaler, { scaleTargetRef, maxReplicas: 2, metrics: [{ type: "Resource", resource: cpu }] }, []],
  [
    "a bad autoscaler",
    validateAutoscaler,
    {
      scaleTargetRef: { kind: "Deployment", name: "web" },
      maxReplicas: 2,
      metrics: [{ type: "Pods", resource: { name: "cpu", target: { type: "Utilization" } } }],
      behavior: { scaleUp: { policies: [{ type: "Pods", value: 1, periodSeconds: 1801 }] } },
    },
    [
      'spec.scaleTargetRef.apiVersion: Invalid value: "": apiVersion must specify API group',
      "spec.metrics[0].pods: Required value: must populate information for the given metric source",
      "spec.metrics[0].resource.target.averageUtilization: Required value: must set either a target raw value or a target utilization",
      "spec.behavior.scaleUp.policies[0].periodSeconds: Invalid value: 1801: must be less than or equal to 1800",
    ],
  ],
  [
    "a flow",
    validateFlowSchema,
    { matchingPrecedence: 9, priorityLevelConfiguration: { name: "p" }, rules: [{ subjects, resourceRules }] },
    [],
  ],
  [
    "a bad flow",
    validateFlowSchema,
    { matchingPrecedence: 1, rules: [{ subjects: [{ kind: "User" }] }] },
    [
      "spec.matchingPrecedence: Invalid value: 1: only the schema named 'exempt' may have matchingPrecedence 1",
      "spec.priorityLevelConfiguration.name: Required value: must reference a priority level",
      "spec.rules[0].subjects[0].user: Required value: user is required when subject kind is 'User'",
      "spec.rules[0]: Required value: at least one of resourceRules and nonResourceRules has to be non-empty",
    ],
  ],
  [
    "a bad priority level",
    validatePriorityLevel,
    { type: "Limited", limited: { limitResponse: { type: "Queue", queuing: { queues: 64, handSize: 11, queueLengthLimit: 1 } } } },
    [
      "spec.limited.limitResponse.queuing.handSize: Invalid value: 11: required entropy bits of deckSize 64 and handSize 11 should not be greater than 60",
    ],
  ],
  [
    "a bad class of ingresses",
    validateIngressClass,
    { controller: "x" },
    ['spec.controller: Invalid value: "x": must be a domain-prefixed path (such as "acme.io/foo")'],
  ],
  ["two ranges of services", validateServiceCIDR, { cidrs: ["10.0.0.0/16", "fd00::/112"] }, []],
  ["no range of services", validateServiceCIDR, {}, ["spec.cidrs: Required value: at least one CIDR required"]],
  ["an attachment", validateAttachment, { attacher: "a.example", nodeName: "n", source }, []],
  [
    "an attachment of nothing",
    validateAttachment,
    { attacher: "a.example", nodeName: "n" },
    ["spec.source: Required value: must specify exactly one of inlineVolumeSpec and persistentVolumeName"],
  ],
  [
    "a driver",
    validateDriver,
    { fsGroupPolicy: "Some" },
    ['spec.fsGroupPolicy: Unsupported value: "Some": supported values: "File", "None", "ReadWriteOnceWithFSType"'],
  ],
  ["drivers of a node", validateCSINode, { drivers: [{ name: "a" }] }, ["spec.drivers[0].nodeID: Required value"]],
])("%s is judged in upstream's words", (_, validate, spec, messages) => {
  expect(validate({ metadata: { name: "x" }, spec } as never).map(formatFieldError)).toEqual(messages);
});

it("keeps what must not change", () => {
  const spec = { attacher: "a.example", nodeName: "n", source };
  expect(validateAttachment({ spec: { ...spec, nodeName: "m" } }, { spec })).toHaveLength(1);
  expect(validateServiceCIDR({ spec: { cidrs: ["10.0.0.0/16", "fd00::/112"] } }, { spec: { cidrs: ["10.0.0.0/16"] } })).toEqual([]);
  expect(validateServiceCIDR({ spec: { cidrs: ["10.1.0.0/16"] } }, { spec: { cidrs: ["10.0.0.0/16"] } })).toHaveLength(1);
  const attributes = { driverName: "a.example", parameters: { a: "b" } };
  expect(validateAttributesClass(attributes, attributes)).toEqual([]);
  expect(validateAttributesClass({ ...attributes, parameters: { a: "c" } }, attributes)).toHaveLength(1);
});
