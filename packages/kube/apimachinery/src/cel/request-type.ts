// `request` and `namespaceObject` in expressions about writes. Source: k8s.io/apiserver pkg/admission/plugin/cel/compile.go.
import { boolType, dynType, intType, listType, mapType, parseType, stringType, structType } from "@lenj/cel";

const kindType = structType("kubernetes.GroupVersionKind", { group: stringType, version: stringType, kind: stringType });
const resourceType = structType("kubernetes.GroupVersionResource", { group: stringType, version: stringType, resource: stringType });

export const requestType = structType("kubernetes.AdmissionRequest", {
  kind: kindType,
  resource: resourceType,
  subResource: stringType,
  requestKind: kindType,
  requestResource: resourceType,
  requestSubResource: stringType,
  name: stringType,
  namespace: stringType,
  operation: stringType,
  userInfo: structType("kubernetes.UserInfo", {
    username: stringType,
    uid: stringType,
    groups: listType(stringType),
    extra: mapType(stringType, listType(stringType)),
  }),
  dryRun: boolType,
  options: dynType,
});

const strings = (names: string): Record<string, typeof stringType> =>
  Object.fromEntries(names.split(" ").map((name) => [name, stringType]));
const timestampType = parseType("timestamp");

export const namespaceType = structType("kubernetes.Namespace", {
  metadata: structType("kubernetes.NamespaceMetadata", {
    ...strings("name generateName namespace UID resourceVersion"),
    labels: mapType(stringType, stringType),
    annotations: mapType(stringType, stringType),
    creationTimestamp: timestampType,
    deletionTimestamp: timestampType,
    deletionGracePeriodSeconds: intType,
    generation: intType,
    finalizers: listType(stringType),
  }),
  spec: structType("kubernetes.NamespaceSpec", { finalizers: listType(stringType) }),
  status: structType("kubernetes.NamespaceStatus", {
    phase: stringType,
    conditions: listType(
      structType("kubernetes.NamespaceCondition", { ...strings("type status reason message"), lastTransitionTime: timestampType }),
    ),
  }),
});
