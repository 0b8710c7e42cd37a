import { startCluster } from "./index.js";

it("refuses to advance by NaN, which would never end", async () => {
  await using cluster = await startCluster({ nodes: 0 });
  await expect(cluster.advance(Number.NaN)).rejects.toThrow("but is NaN");
});

it("refuses to go back in time", async () => {
  await using cluster = await startCluster({ nodes: 0 });
  await expect(cluster.advance(-1)).rejects.toThrow("time does not go back");
});
