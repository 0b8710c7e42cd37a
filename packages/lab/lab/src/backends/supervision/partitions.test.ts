import type { Fault } from "@lenj/faults";
import type { Host } from "../../topology/spec.js";
import { Partitions } from "./partitions.js";

const hosts = ["a", "b", "c"].map((name) => ({ name, kind: "control-plane", address: "" }) as Host);
const isolated: Fault<"partition"> = { type: "partition", target: "a" };
const between: Fault<"partition"> = { type: "partition", target: "b", from: "a", oneWay: true };

it.each([
  [isolated, "ba"],
  [between, "ab ac ba ca"],
])("a link stays blocked while any partition has it: without %j", async (ended, remaining) => {
  let blocked = "";
  const block = (links: readonly (readonly string[])[]): void => void (blocked = `${links.map((link) => link.join("")).sort()}`);
  const partitions = new Partitions(() => hosts, block);
  await Promise.all([partitions.set(isolated), partitions.set(between)]);
  await partitions.delete(ended);
  expect(blocked).toBe(remaining.replaceAll(" ", ","));
});

it("forgets a partition that could not be applied", async () => {
  const partitions = new Partitions(
    () => hosts,
    () => Promise.reject(new Error("nft failed")),
  );
  await expect(partitions.set(isolated)).rejects.toThrow("nft failed");
  expect([partitions.has(isolated), partitions.cuts]).toEqual([false, []]);
});

it("cuts an isolated host from one that is added later", async () => {
  const all = [...hosts];
  const partitions = new Partitions(
    () => all,
    () => {},
  );
  await Promise.all([partitions.set(isolated), partitions.set({ ...between, from: "c" })]);
  all.push({ name: "d", kind: "cluster", address: "" });
  await partitions.onHostAdded("d");
  expect(partitions.cuts.filter((cut) => cut.includes("d"))).toEqual([["a", "d"]]);
});

it("cuts the hosts that stand on a node together with it", async () => {
  const all = [
    { name: "api", kind: "control-plane", standsOn: "cp" },
    { name: "cp", kind: "node" },
    { name: "worker", kind: "node" },
  ] as Host[];
  const partitions = new Partitions(
    () => all,
    () => {},
  );
  const cutsAfter = async (target: string, from?: string) => {
    await partitions.set({ type: "partition", target, ...(from && { from }) });
    const cuts = partitions.cuts.map((cut) => cut.join("|"));
    await partitions.heal(target, from);
    expect(partitions.cuts).toEqual([]);
    return cuts;
  };
  expect(await cutsAfter("worker", "cp")).toEqual(["worker|cp", "worker|api"]);
  expect(await cutsAfter("cp")).toEqual(["cp|worker", "api|worker"]);
  expect(await cutsAfter("cp", "api")).toEqual(["cp|api"]);
});
