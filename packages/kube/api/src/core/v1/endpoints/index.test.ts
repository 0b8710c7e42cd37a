import { endpoints } from "./index.js";

it("shows <none> only without subsets, not for addresses that are not ready", () => {
  const cellOf = (object: object) => endpoints.table.row({ metadata: { name: "a" }, ...object }, 0)[1];
  expect([cellOf({}), cellOf({ subsets: [{ notReadyAddresses: [{ ip: "192.0.2.2" }] }] })]).toEqual(["<none>", ""]);
});
