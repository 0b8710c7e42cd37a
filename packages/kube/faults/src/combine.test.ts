import { hitEachPacketOnce } from "./combine.js";

it("hits each packet between targets and peers once, however the two sets overlap", () => {
  const pods = ["pod/n/a", "pod/n/b", "pod/n/c"];
  const sets = [1, 2, 3, 4, 5, 6, 7].map((bits) => pods.filter((_, at) => bits & (1 << at)));
  for (const targets of sets)
    for (const peers of sets) {
      const hit = hitEachPacketOnce(targets.map((target) => ({ type: "delay", delayMs: 1, target, from: peers.join() }))).flatMap(
        (fault) => {
          const { target, from = "", direction } = fault as { target: string; from?: string; direction?: string };
          const others = from.split(",").filter((peer) => peer !== target);
          return others.flatMap((peer) =>
            [direction === "in" ? [] : `${target}>${peer}`, direction === "out" ? [] : `${peer}>${target}`].flat(),
          );
        },
      );
      const wanted = targets.flatMap((one) => peers.flatMap((other) => (one === other ? [] : [`${one}>${other}`, `${other}>${one}`])));
      expect(hit.sort()).toEqual([...new Set(wanted)].sort());
    }
});
