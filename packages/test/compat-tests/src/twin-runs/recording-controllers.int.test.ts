import { replay } from "./replay.js";

it("has controllers and a scheduler that behave as upstream's were recorded", async () => {
  const { played, differences } = await replay("controllers");
  expect(differences).toEqual([]);
  expect(played).toBeGreaterThan(20);
}, 600_000);
