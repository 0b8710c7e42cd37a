import { parseQuery } from "./query.js";

it("leaves out what Go cannot read", () => {
  expect([...parseQuery("?a=1;b=2&c=%3B+&d=100%&e=%zz&f")]).toEqual([
    ["c", "; "],
    ["f", ""],
  ]);
});
