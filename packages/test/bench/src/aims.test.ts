import { describeAims } from "./aims.js";

describe("describeAims()", () => {
  it("says of each measured row with an aim whether that is met", () => {
    const lines = describeAims(
      new Map([
        ["npm start, from a fresh clone", { ours: 30, unit: "s" }],
        ["Go client: put, 64 clients", { ours: 5_000, theirs: 2_000, ratio: 2.4, unit: "/s" }],
        ["Go client: put, 1 client", { ours: 500, theirs: Number.NaN, unit: "/s" }],
        ["of no interest", { ours: 1, unit: "s" }],
      ]),
    );
    expect(lines.slice(1).map((line) => line.split(/\s{2,}/))).toEqual([
      ["Go client: put, 1 client", "500 /s", ">= 1.1 times", "no peer"],
      ["Go client: put, 64 clients", "5000 /s", "2000", "2.40", ">= 1.5 times", "met"],
      ["npm start, from a fresh clone", "30.0 s", "<= 25 s", "missed"],
    ]);
  });
});
