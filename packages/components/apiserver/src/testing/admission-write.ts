// One write as the admission plugins see it, for their tests.
import { semanticEqual } from "@lenj/apimachinery";
import type { AdmissionOperation, MutatingAttributes } from "../admission/ports.js";
import type { KubeObject, UserInfo } from "../auth/ports.js";

export interface WriteFacts {
  readonly operation?: AdmissionOperation;
  /** `<group>/<resource>[/<subresource>]`. */
  readonly of: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly object?: object;
  readonly old?: object;
  readonly user?: UserInfo;
}

export interface TestWrite extends MutatingAttributes {
  readonly warnings: string[];
  readonly auditAnnotations: Record<string, string>;
}

export function testWrite({ operation = "CREATE", of, namespace = "", name, object, old, user }: WriteFacts): TestWrite {
  const [group = "", resource = "", subresource = ""] = of.split("/");
  const warnings: string[] = [];
  const auditAnnotations: Record<string, string> = {};
  const subject = (object ?? old) as KubeObject | undefined;
  return {
    operation,
    kind: { group, version: "v1", kind: subject?.kind ?? "" },
    resource: { group, version: "v1", resource },
    subresource,
    namespace,
    name: name ?? subject?.metadata?.name ?? "",
    object: object as KubeObject | undefined,
    oldObject: old as KubeObject | undefined,
    dryRun: false,
    user: user ?? { username: "alice", groups: ["system:authenticated"] },
    options: {},
    signal: new AbortController().signal,
    addWarning: (text) => warnings.push(text),
    addAuditAnnotation: (key, value) => {
      auditAnnotations[key] = value;
    },
    isReinvocation: false,
    requestReinvocation: () => {},
    replaceObject: (next) => {
      const isChanged = !semanticEqual(object, next);
      Object.assign(object ?? {}, next);
      return isChanged;
    },
    warnings,
    auditAnnotations,
  };
}
