import { freeIDRange, planIDMap } from "./subordinate-ids.js";

it.each([
  ["ann:100000:65536\n", "0 50 1 1 100000 65536"],
  ["bob:100000:65536\n1000:200000:10\nann:300000:20", "0 50 1 1 200000 10 11 300000 20"],
  ["ann:100000:65536\n1000:100000:65536\nann:50:1\n", "0 50 1 1 100000 65536"],
  ["joann:100000:65536\n#ann:1:2\nann:200000:0\n50:300000:10\n", undefined],
])("maps the ranges of %j", (file, map) => {
  expect(planIDMap(file, { username: "ann", uid: 1000 }, 50)).toBe(map);
});

it("suggests a range that nobody has", () => {
  expect(freeIDRange("")).toBe("100000-165535");
  expect(freeIDRange("bob:165536:65536\nann:100000:65536\n")).toBe("231072-296607");
});
