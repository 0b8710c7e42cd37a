import type { appsv1, corev1 } from "@lenj/proto/k8s";
import fc from "fast-check";
import { podsToReplace } from "./update.js";

interface Twin {
  readonly isUpdated: boolean;
  readonly isUnavailable: boolean;
  readonly isLeaving: boolean;
}

const podOf = ({ isUpdated, isLeaving }: Twin, ordinal: number): corev1.Pod => ({
  metadata: {
    name: `web-${ordinal}`,
    labels: { "controller-revision-hash": isUpdated ? "new" : "old" },
    ...(isLeaving && { deletionTimestamp: "2026-01-01T00:00:00Z" }),
  },
});

/** Walks down pod by pod, as a person with a pencil would. */
function byHand(pods: readonly Twin[], partition: number, max: number | undefined): number[] {
  const chosen: number[] = [];
  let free = max === undefined ? 1 : max - pods.filter(({ isUnavailable, isLeaving }) => isUnavailable || isLeaving).length;
  for (let ordinal = pods.length - 1; ordinal >= partition && free > 0; ordinal -= 1) {
    const pod = pods[ordinal] as Twin;
    if (!pod.isUpdated && !pod.isLeaving) {
      chosen.push(ordinal);
      free -= 1;
    } else if (max === undefined && (pod.isUnavailable || pod.isLeaving)) break;
  }
  return chosen;
}

describe("podsToReplace()", () => {
  it("chooses what a walk from the highest number down chooses", () => {
    const pod = fc.record({ isUpdated: fc.boolean(), isUnavailable: fc.boolean(), isLeaving: fc.boolean() });
    fc.assert(
      fc.property(fc.array(pod, { maxLength: 9 }), fc.nat(9), fc.option(fc.integer({ min: 1, max: 9 })), (pods, partition, max) => {
        const rollingUpdate = { partition, ...(max !== null && { maxUnavailable: max }) };
        const set = { spec: { updateStrategy: { type: "RollingUpdate", rollingUpdate } } } as appsv1.StatefulSet;
        const members = pods.map((twin, ordinal) => ({ pod: podOf(twin, ordinal), isNew: false }));
        const isUnavailable = ({ pod: { metadata } }: (typeof members)[number]): boolean => {
          const twin = pods[Number(metadata?.name?.slice(4))] as Twin;
          return twin.isUnavailable || twin.isLeaving;
        };
        const chosen = podsToReplace(set, members, { update: "new", isUnavailable, countsUnavailable: max !== null }).map(({ metadata }) =>
          Number(metadata?.name?.slice(4)),
        );
        expect(chosen).toEqual(byHand(pods, partition, max ?? undefined));
      }),
      { seed: 1, numRuns: 300 },
    );
  });
});
