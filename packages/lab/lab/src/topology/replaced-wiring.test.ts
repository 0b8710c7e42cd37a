import { describeReplacedWiring, findMovedStore } from "./replaced-wiring.js";

const own = [
  {
    name: "node-1/runtime",
    kind: "runtime",
    args: ["--registry-mirror=http://10.200.0.1:5000", "--cni-conf-dir=/lab/cni", "--health-port=1"],
  },
  { name: "controller-manager-1", kind: "controller-manager", args: ["--root-ca-file=/lab/pki/ca.crt"] },
] as const;
const describeFlags = (name: string, ...args: string[]) =>
  describeReplacedWiring(
    { [name]: { args } },
    own.map((spec) => ({ ...spec, host: "", health: "" })),
  );

it("names a path or an address of the lab that the user's flag replaces", () => {
  const mirror = "--registry-mirror=http://mirror.test";
  expect(describeFlags("node-1/runtime", mirror)).toEqual([expect.stringContaining("no built-in, loaded or pushed image")]);
  expect(describeFlags("controller-manager", "--root-ca-file=/mine.crt")).toEqual([expect.stringContaining("own /lab/pki/ca.crt")]);
  expect(describeFlags("runtime", "--registry-mirror=http://10.200.0.1:5000", mirror, "--cni-conf-dir=/mine", "--health-port=2")).toEqual(
    [],
  );
});

it("finds the flag that moves the API objects out of the lab", () => {
  expect(findMovedStore({ "store-1": { args: ["--data-dir=/mine"] } })).toBe("--data-dir=/mine");
  expect(findMovedStore({ apiserver: { args: ["--etcd-servers=http://192.0.2.1:2379"] } })).toBeDefined();
  expect(findMovedStore({ apiserver: { args: ["--etcd-servers=https://10.200.0.11:2379"] } })).toBeUndefined();
});
