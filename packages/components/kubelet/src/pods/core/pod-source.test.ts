import { pod } from "../../testing/pod-fixtures.js";
import { hasDesiredStateChanged } from "./desired-state.js";
import { isCriticalPod, isStaticPod } from "./identity.js";
import { withSource } from "./pod-source.js";

describe("withSource()", () => {
  it("adds the source, and the time with nine digits of fraction", () => {
    expect(withSource(pod({}, { annotations: { note: "a" } }), "api", 1_500).metadata?.annotations).toEqual({
      note: "a",
      "kubernetes.io/config.seen": "1970-01-01T00:00:01.500000000Z",
      "kubernetes.io/config.source": "api",
    });
  });

  it("keeps the first time, so that an update is no change of the desired state", () => {
    const first = withSource(pod({}), "api", 1_000);
    expect(hasDesiredStateChanged(first, withSource(pod({}), "api", 2_000, first))).toBe(false);
  });

  it("does not let a pod of the API server pass for a static pod", () => {
    const copy = withSource(pod({}, { annotations: { "kubernetes.io/config.source": "file" } }), "api", 0);
    expect([isStaticPod(copy), isCriticalPod(copy)]).toEqual([false, false]);
  });
});
