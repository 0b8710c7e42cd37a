import { countGaps } from "./gaps.js";

it("counts each gap once for each run, whatever its durations", () => {
  const runs = [
    ["db-1 was watched for 5 s", "db-0 was watched for 23 s"],
    [],
    ["db-0 was watched for 1.5 s", "db-0 was watched for 80 ms"],
  ];
  expect(countGaps(runs)).toEqual([
    { text: "db-0 was watched for 23 s", runs: 2 },
    { text: "db-1 was watched for 5 s", runs: 1 },
  ]);
});
