// The labels that mark a fake node. This entry point loads no other module.

/** Has the value "true" on the fake nodes of a lab. */
export const fakeNodeLabel = "lenj.dev/fake";
/** @deprecated Use {@link fakeNodeLabel}. Fake nodes still carry this label, so that existing selectors match. */
export const pretendLabel = "lenj.dev/pretend";

/** The labels to put on a fake node. */
export const fakeNodeLabels: Readonly<Record<string, string>> = { [fakeNodeLabel]: "true", [pretendLabel]: "true" };

/** The label selector for all fake nodes. It uses the older label, because nodes stored by earlier releases have only that. */
export const fakeNodeSelector = `${pretendLabel}=true`;
/** @deprecated Lenj no longer uses it. */
export const realNodeSelector = `${pretendLabel}!=true`;

/** Whether a node's labels, or a pod's `nodeSelector`, contain either label. */
export function hasFakeNodeLabel(labels: Readonly<Record<string, string>> | undefined): boolean {
  return labels?.[fakeNodeLabel] === "true" || labels?.[pretendLabel] === "true";
}
