// `request` in expressions about writes. Source: k8s.io/apiserver pkg/admission/plugin/cel/compile.go.
import { boolType, dynType, listType, mapType, stringType, structType } from "@lenj/cel";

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
