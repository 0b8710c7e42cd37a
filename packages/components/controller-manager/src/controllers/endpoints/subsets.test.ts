import { repackSubsets } from "./subsets.js";

it("orders subsets as upstream's RepackSubsets does", () => {
  const targetRef = { kind: "Pod", namespace: "shop", name: "p", uid: "u" };
  const subsets = [1, 2, 3, 4, 5, 6].map((port) => ({
    addresses: [{ ip: `10.1.0.${port}`, nodeName: "n1", targetRef }, { ip: `10.2.0.${port}` }],
    ports: [{ port, protocol: "TCP" as const }],
  }));
  expect(repackSubsets(subsets).map(({ ports }) => ports?.[0]?.port)).toEqual([2, 6, 5, 1, 4, 3]);
});

it("describes an address by its first entry, at every port", () => {
  const subsetOf = (hostname: string, port: number) => ({ addresses: [{ ip: "192.0.2.1", hostname }], ports: [{ port }] });
  expect(repackSubsets([subsetOf("first", 81), subsetOf("second", 80)]).flatMap(({ addresses }) => addresses)).toEqual([
    { ip: "192.0.2.1", hostname: "first" },
  ]);
});
