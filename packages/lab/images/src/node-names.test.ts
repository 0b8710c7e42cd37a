import { namesOn, planChanges } from "./node-names.js";

const [older, newer, cached] = [
  { origin: "load", id: 1 },
  { origin: "load", id: 2 },
  { origin: "cache", id: 3 },
];
const stored = { "a:1 on x": newer, "a:1": older, "a:10 on x": newer };

it("shows a node its own images over the shared ones, and none of other nodes", () => {
  expect(namesOn(stored, "x")).toEqual({ "a:1": newer, "a:10": newer });
  expect(namesOn(stored, "y")).toEqual({ "a:1": older });
});

it("stores an image once for each of its nodes", () =>
  expect(planChanges(stored, { "a:1": older }, ["y", "z"])).toStrictEqual({ "a:1 on y": older, "a:1 on z": older }));

it.each([older, undefined])("replaces the images of single nodes with %j", (image) =>
  expect(planChanges(stored, { "a:1": image }, [])).toStrictEqual({ "a:1": image, "a:1 on x": undefined }),
);

it("keeps them when another node pulls that name, and when that copy is pruned", () => {
  expect(planChanges(stored, { "a:1": cached }, [])).toStrictEqual({ "a:1": cached });
  expect(planChanges({ ...stored, "a:1": cached }, { "a:1": undefined }, [])).toStrictEqual({ "a:1": undefined });
});
