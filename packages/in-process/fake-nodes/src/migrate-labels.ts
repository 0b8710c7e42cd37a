// Migrates the labels of a Node that an earlier release stored, for code that reads it before the node has registered again. Pure.

/** The earlier label stays, because the node's pods may select it. */
export const migrateNodeLabels = (labels: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  labels["lenj.dev/pretend"] === "true" ? { ...labels, "lenj.dev/fake": "true" } : labels;
