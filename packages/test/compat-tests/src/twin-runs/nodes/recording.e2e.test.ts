import { describeNeeding, labNeeds } from "@lenj/base/testing";
import { replay } from "../replay.js";

describeNeeding(["root", ...labNeeds], "a real node", () => {
  it("runs pods as upstream's kubelet was recorded", async () => {
    const { played, differences } = await replay("nodes");
    expect(differences).toEqual([]);
    expect(played).toBeGreaterThan(20);
  }, 600_000);
});
