// `request` as expressions and webhooks see it. Source: k8s.io/api/admission/v1.
import type { Target } from "../matching/matcher.js";
import type { AdmissionAttributes } from "../ports.js";

export function requestData(write: AdmissionAttributes, { kind, resource }: Target): Record<string, unknown> {
  const { username, uid = "", groups, extra = {} } = write.user;
  return {
    kind,
    resource,
    ...(write.subresource !== "" && { subResource: write.subresource, requestSubResource: write.subresource }),
    requestKind: write.kind,
    requestResource: write.resource,
    ...(write.name !== "" && { name: write.name }),
    ...(write.namespace !== "" && { namespace: write.namespace }),
    operation: write.operation,
    userInfo: { username, ...(uid !== "" && { uid }), groups, ...(Object.keys(extra).length > 0 && { extra }) },
    dryRun: write.dryRun,
    options: Object.keys(write.options).length === 0 ? null : write.options,
  };
}
