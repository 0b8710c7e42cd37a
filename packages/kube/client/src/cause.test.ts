import { silentLogger } from "@lenj/base";
import { eventRevision, formatCause, parseCause, withRevision } from "./cause.js";
import { SharedInformer } from "./informer/informer.js";
import { resources } from "./resources.js";

it("makes a valid header of any reason", () => {
  expect(parseCause(formatCause({ revisions: [4, 7], because: "a;b\r\nx: é " }))).toEqual({ revisions: [4, 7], because: "a;b??x: ?" });
  expect(formatCause({ revisions: [], because: "x".repeat(5_000) })).toHaveLength(201);
  expect(parseCause("x -1 0 1e3 5 5")).toEqual({ revisions: [5], because: "" });
});

it("keeps the first and the last of many revisions", () => {
  const all = Array.from({ length: 100 }, (_, index) => index + 1);
  expect(all.reduce(withRevision, [])).toEqual([...all.slice(0, 16), ...all.slice(-16)]);
});

it("gives handlers the revision of a write only if the informer knows it", () => {
  const informer = new SharedInformer({ resource: resources.pods, logger: silentLogger });
  const seen: (number | undefined)[] = [];
  const note = (): void => void seen.push(eventRevision());
  informer.addHandler({ onAdd: note, onUpdate: note, onDelete: note });
  informer.applyReplace([{ metadata: { name: "a", resourceVersion: "1" } }]);
  informer.applyPut({ metadata: { name: "a", resourceVersion: "2" } });
  informer.applyPut({ metadata: { name: "b", resourceVersion: "3" } });
  informer.applyDelete({ metadata: { name: "b", resourceVersion: "4" } });
  expect(eventRevision()).toBeUndefined();
  informer.applyReplace([]);
  expect(seen).toEqual([undefined, 2, 3, 4, undefined]);
});
