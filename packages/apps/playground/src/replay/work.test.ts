import { planSave, type Work } from "./work.js";

/** Each letter is an action, and "!" is a restart. */
const work = (letters: string, draft?: string, seed = 1): Work => ({
  recording: {
    seed,
    actions: [...letters].map((text, steps) => ({
      steps,
      timeMs: steps,
      input: text === "!" ? { type: "restart" } : { type: "line", text },
    })),
  },
  drafts: draft === undefined ? {} : { "/a": draft },
});

it.each([
  ["nothing is stored", work("a"), work(""), undefined, "replace"],
  ["the tab continues its own work", work("ab"), work("a"), work("a"), "replace"],
  ["the tab has rewound and branched", work("ac"), work("ab"), work("ab"), "copy"],
  ["the tab has stopped a replay, and acted", work("c"), work("ab"), work("ab"), "copy"],
  ["the tab has changed its own draft", work("a", "2"), work("a", "1"), work("a", "1"), "replace"],
  ["another tab has continued", work("a"), work("a"), work("ab"), "skip"],
  ["another tab has only reloaded", work("ab"), work("a"), work("a!"), "replace"],
  ["the tab has only reloaded, and another has continued", work("a!"), work("a"), work("ab"), "skip"],
  ["another tab has reloaded and continued", work("ab"), work("a"), work("a!b"), "copy"],
  ["both tabs have continued", work("ac"), work("a"), work("ab"), "copy"],
  ["another tab has rewound and branched", work("ab"), work("ab"), work("ac"), "copy"],
  ["another tab has a draft", work("ab"), work("a"), work("a", "1"), "copy"],
  ["both tabs have a draft of one file", work("a", "2"), work("a"), work("a", "1"), "copy"],
  ["another cluster is stored", work("a"), work("a"), work("a", undefined, 2), "copy"],
])("%s", (_, own, base, stored, expected) => expect(planSave(own, base, stored)).toBe(expected));
