import { type Freshness, failed, live, loading, worstOf } from "./freshness.js";

it("keeps the time at which the data was last current through further failures", () => {
  expect(failed(failed(live, "a", 1), "b", 2)).toEqual({ state: "stale", reason: "b", sinceMs: 1 });
  expect(failed(failed(loading, "a", 1), "b", 2)).toEqual({ state: "stale", reason: "b", sinceMs: undefined });
});

it("combines sources into the worst state, the first reason and the oldest time", () => {
  const gone: Freshness = { state: "gone", reason: "deleted" };
  expect([worstOf([]), worstOf([live, loading]), worstOf([failed(live, "a", 1), gone])]).toEqual([live, loading, gone]);
  expect(worstOf([loading, failed(live, "lab", 5), failed(live, "pods", 3)])).toEqual({ state: "stale", reason: "lab", sinceMs: 3 });
});
