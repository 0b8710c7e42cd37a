import { ManualClock } from "@lenj/base";
import { watchLatePeers } from "./late-pods.js";

it.each([
  ["a scale-up", {}, ["a", "a b", "a b"], "b"],
  ["a surge", {}, ["a", "a b", "a b", "b"], "b"],
  ["a replacement", {}, ["a", "", "b", "b", "b"], ""],
  ["a moved label", {}, ["a", "b", "b", "b"], "b"],
  ["a short overlap", {}, ["a", "a b", "b", "b"], ""],
  ["a selection that includes the target", {}, ["a t", "a t", "a t"], ""],
  ["a selection of one", { pick: "one" }, ["a b", "a b", "a b"], ""],
])("finds the late peers in %s", async (what, more, polls, expected) => {
  const clock = new ManualClock();
  const answers = polls.map((text) => text.match(/\w/g) ?? []);
  const lab = {
    selectPods: async () => answers.shift() ?? [],
    faults: async () => [{ newPeers: /replacement|overlap/.test(what) ? "b" : undefined }],
  };
  const finish = watchLatePeers({ peers: { selector: "x", ...more } }, [{ type: "partition", target: "t", from: "a" }], ["1"], {
    lab,
    clock,
  } as never);
  for (const _ of polls) {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(1_000);
  }
  expect(finish()).toBe(expected);
});

it("finds the late peers of a Chaos Mesh resource", async () => {
  const [clock, names] = [new ManualClock(), ["a1", "b1"]];
  const list = async (_: unknown, { labelSelector }: { labelSelector: string }) => ({
    items: names
      .filter((name) => name.startsWith(labelSelector))
      .map((name) => ({ metadata: { namespace: "n", name }, status: { phase: "Running" } })),
  });
  const [selection, peers] = ["a", "b"].map((labelSelector) => ({ mode: "all", selector: { labelSelector } }));
  const finish = watchLatePeers(
    { chaos: { namespace: "n", selection, peers } } as never,
    [{ type: "partition", target: "pod/n/a1", from: "pod/n/b1" }],
    [],
    { client: { list }, clock } as never,
  );
  names.push("a2", "b2");
  for (let second = 0; second < 4; second++) await new Promise(setImmediate).then(() => clock.advance(1_000));
  expect(finish()).toBe("pod/n/b2");
});
