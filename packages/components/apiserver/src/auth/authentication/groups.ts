/** The groups of a user who has authenticated. */
export const authenticatedGroups = (username: string, groups: readonly string[]): readonly string[] =>
  username === "system:anonymous" || groups.includes("system:authenticated") || groups.includes("system:unauthenticated")
    ? groups
    : [...groups, "system:authenticated"];
