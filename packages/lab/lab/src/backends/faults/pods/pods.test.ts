import { SeededRandom } from "@lenj/base";
import { pickCount, sample, toFault } from "@lenj/faults";
import { parsePeer } from "@lenj/faults/effects/peer";
import { compileGlob } from "./file-calls.js";
import { mostNamed } from "./selection.js";
import { bandwidthShaper, delayShaper, lossShaper, type Shaper } from "./shapers.js";

describe("a selection", () => {
  const pods = [1, 10].map((number) => ({ name: `db-${number}`, addresses: [`10.244.0.${number}`, `fd00::${number}`] }));

  it.each([
    [["db-10\n"], ["db-10"]],
    [["https://db-1.db.shop.svc:2379"], ["db-1"]],
    [["master_host:10.244.0.10:6379"], ["db-10"]],
    [["[fd00::1]:80"], ["db-1"]],
    [["db-1", "db-10", "db-10"], ["db-10"]],
    [["db-100", ""], []],
  ])("finds the pod that %j names", (outputs, names) => expect(mostNamed(pods, outputs).map(({ name }) => name)).toEqual(names));

  it("picks an amount", () => {
    expect(["one", "all", "3", "20", "35%", "1%"].map((pick) => pickCount(pick, 10))).toEqual([1, 10, 3, 10, 3, 1]);
    for (const pick of ["0", "0%", "101%", "some"]) expect(pickCount(pick, 10)).toBeUndefined();
  });

  it("depends only on the seed, and reaches every subset", () => {
    const picks = (): string[] => Array.from({ length: 30 }, (_, seed) => sample([..."abc"], 2, new SeededRandom(seed)).join(""));
    expect(picks()).toEqual(picks());
    expect(new Set(picks())).toEqual(new Set(["ab", "ac", "bc"]));
  });
});

describe("shapers", () => {
  const waitsOf = (shaper: Shaper): number[] =>
    Array.from({ length: 10_000 }, () => shaper(1_000, 0)).flatMap((fate) => (fate === "drop" ? [] : fate.waitMs));

  it("keep jitter within its bounds", () => {
    const waits = waitsOf(delayShaper({ delayMs: 100, jitterMs: 20 }, new SeededRandom(1)));
    expect([Math.min(...waits), Math.max(...waits)].map(Math.round)).toEqual([80, 120]);
  });

  it("keep the rate of correlated loss", () =>
    expect(waitsOf(lossShaper({ lossPercent: 25, correlationPercent: 75 }, new SeededRandom(1))).length / 10_000).toBeCloseTo(0.75, 1));

  it("pass a burst, queue what follows and drop the rest", () =>
    expect(waitsOf(bandwidthShaper({ rateBits: 800_000, burstBytes: 2_000, queueBytes: 2_500 }))).toEqual([0, 0, 10, 20, 30]));

  it("slow the first packet of a slow link, and have no hit below the rate", () => {
    expect(bandwidthShaper({ rateBits: 1_000 })(128, 0)).toEqual({ waitMs: 1_000 });
    expect(bandwidthShaper({ rateBits: 1e9 })(1_500, 0)).toEqual({ waitMs: 0, isSpared: true });
  });
});

it("matches paths", () => {
  const matching = (glob: string): string[] => ["/d/a.log", "/d/e/b.log", "/d/axlog"].filter((path) => compileGlob(glob).test(path));
  expect(matching("/d/*.log")).toEqual(["/d/a.log"]);
  expect(matching("/d/**/*.log")).toEqual(["/d/a.log", "/d/e/b.log"]);
  expect(matching("**/[!a]?log")).toEqual(["/d/e/b.log"]);
});

it("accepts only addresses as peers", () => {
  expect(["10.1.2.3/8:53", "fd00::53"].map(parsePeer)).toEqual([{ range: "10.0.0.0/8", port: 53 }, { range: "fd00::53" }]);
  for (const text of ["node-1", "10.0.0.1 accept", "10.0.0.1:70000", ""]) expect(parsePeer(text)).toBeUndefined();
});

it.each([
  [{ type: "delay", target: "node-1", delayMs: 1, jitterMs: 1 }, "jitter applies only to a pod"],
  [{ type: "stress", target: "pod/a", diskBytes: 1 }, "storage does not apply to a pod"],
  [{ type: "io-fault", target: "pod/a", volume: "data" }, "needs at least one of latency, error, errno"],
  [{ type: "kill", target: "pod/a", hold: true, deletePod: true }, "hold and delete cannot be combined"],
  [{ type: "power-off", target: "node-1", graceful: true, lose: "all" }, "graceful and lose cannot be combined"],
  [{ type: "kill", target: "pod/a/b/c" }, "must have the form pod/[NAMESPACE/]NAME"],
])("refuses %j", (fault, message) => expect(() => toFault(fault)).toThrow(message));
