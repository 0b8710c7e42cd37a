// The label that marks a fake node.
export { migrateNodeLabels } from "./migrate-labels.js";

/** Has the value "true" on the fake nodes of a lab. */
export const fakeNodeLabel = "lenj.dev/fake";

/** The labels to put on a fake node. */
export const fakeNodeLabels: Readonly<Record<string, string>> = { [fakeNodeLabel]: "true" };

/** Whether a node's labels, or a pod's `nodeSelector`, contain it. */
export const hasFakeNodeLabel = (labels: Readonly<Record<string, string>> | undefined): boolean => labels?.[fakeNodeLabel] === "true";
