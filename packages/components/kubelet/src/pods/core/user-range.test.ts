import { freeUserRange, type UserRange, usersPerPod } from "./user-range.js";

describe("freeUserRange()", () => {
  it("leaves the node its own users, and gives back what pods have left", () => {
    expect(freeUserRange([])).toEqual({ firstID: usersPerPod });
    expect(freeUserRange([{ firstID: usersPerPod }, { firstID: 3 * usersPerPod }])).toEqual({ firstID: 2 * usersPerPod });
  });

  it("ends somewhere", () => {
    const taken: UserRange[] = [];
    for (let range = freeUserRange(taken); range !== undefined; range = freeUserRange(taken)) taken.push(range);
    expect(taken).toHaveLength(1024);
  });
});
