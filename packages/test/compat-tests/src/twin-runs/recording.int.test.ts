import { replay } from "./replay.js";

it.each(["api"] as const)(
  "behaves as upstream was recorded: %s",
  async (mode) => {
    const { played, differences } = await replay(mode);
    expect(differences).toEqual([]);
    expect(played).toBeGreaterThan(20);
  },
  600_000,
);
