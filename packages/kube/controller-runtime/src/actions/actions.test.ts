import { slowStartBatch } from "./batches.js";

describe("slowStartBatch()", () => {
  it("doubles the batch while all succeed", async () => {
    const sizes: number[] = [];
    let running = 0;
    const result = await slowStartBatch(10, async () => {
      running += 1;
      await Promise.resolve();
      if (running > 0) sizes.push(running);
      running = 0;
    });
    expect(sizes).toEqual([1, 2, 4, 3]);
    expect(result).toMatchObject({ succeeded: 10, attempted: 10, error: undefined });
  });

  it("tries only one when the first fails", async () => {
    const error = new Error("quota");
    expect(await slowStartBatch(10, () => Promise.reject(error))).toEqual({ succeeded: 0, attempted: 1, error });
  });
});
