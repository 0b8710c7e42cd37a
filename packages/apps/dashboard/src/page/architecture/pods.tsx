// The pods of a card: named buttons, or squares if there are many.
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { PodView } from "../../model/messages.js";
import { toneOfPod } from "../../model/workloads.js";
import { compareNames } from "../../model/world.js";
import { useCluster } from "../app/hooks.js";
import { RevisionBadge } from "../ui/basics.js";
import type { Selection } from "./selection.js";

/** A pod that was scheduled this recently flies from the scheduler to its node. */
const recentMs = 1_500;

type Props = { readonly pods: readonly PodView[]; readonly selection: Selection };

export const Pods = ({ pods, isNamed, selection }: Props & { isNamed: boolean }) =>
  isNamed ? (
    <div class="pod-names">
      {pods
        .toSorted((a, b) => compareNames(a.name, b.name))
        .map((pod) => (
          <NamedPod key={pod.id} pod={pod} selection={selection} />
        ))}
    </div>
  ) : (
    <Squares pods={pods} selection={selection} />
  );

const titleOf = ({ namespace, name, status }: PodView): string => `${namespace}/${name}: ${status}`;

function NamedPod({ pod, selection }: { pod: PodView; selection: Selection }) {
  const { tree, nowMs } = useCluster();
  const element = useRef<HTMLButtonElement>(null);
  const revision = tree.value.byId.get(pod.id)?.revision;
  const chosen = selection.choice.value.pod;
  useLayoutEffect(() => {
    if (element.current !== null && nowMs.peek() - (pod.times.scheduled ?? 0) < recentMs) flyIn(element.current);
  }, []);
  return (
    <button
      ref={element}
      type="button"
      class="pod-name"
      data-tone={toneOfPod(pod)}
      title={titleOf(pod)}
      aria-pressed={chosen?.name === pod.name && chosen.namespace === pod.namespace}
      onClick={() => selection.choose({ pod })}
    >
      <i class="pod-mark" data-tone={toneOfPod(pod)} />
      {/* A long name is shortened in the middle, because its end tells replicas apart. */}
      <span class="shortened">
        <span>{pod.name.slice(0, -5)}</span>
        {pod.name.slice(-5)}
      </span>
      <RevisionBadge revision={revision} />
    </button>
  );
}

function flyIn(element: HTMLElement): void {
  const from = element.closest(".stage")?.querySelector(".pod-queue")?.getBoundingClientRect();
  if (from === undefined || matchMedia("(prefers-reduced-motion: reduce)").matches) return;
  const { x, y } = element.getBoundingClientRect();
  element.animate({ translate: [`${from.x - x}px ${from.y - y}px`, "0 0"] }, { duration: 600, easing: "ease-out" });
}

/** For the pointer only. The keyboard reaches the same pods in the panel of their node. */
function Squares({ pods, selection }: Props) {
  const { byId } = useCluster().tree.value;
  return useMemo(() => {
    const onClick = ({ target }: Event): void => {
      const pod = pods.find(({ id }) => id === (target as HTMLElement).dataset["id"]);
      if (pod !== undefined) selection.choose({ pod });
    };
    return (
      <div class="pod-squares" aria-hidden="true" onClick={onClick}>
        {pods.map((pod) => (
          <i
            key={pod.id}
            class="pod-mark"
            title={titleOf(pod)}
            data-id={pod.id}
            data-tone={toneOfPod(pod)}
            data-old={byId.get(pod.id)?.revision?.isCurrent === false || undefined}
          />
        ))}
      </div>
    );
  }, [pods, byId, selection]);
}
