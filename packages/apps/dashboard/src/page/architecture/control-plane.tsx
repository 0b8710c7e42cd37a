// The cards of the processes that are not on a node.
import type { ProcessStatus } from "@lenj/lab";
import { useRef } from "preact/hooks";
import { useCluster } from "../app/hooks.js";
import { Card } from "./card.js";
import { Pods } from "./pods.js";
import type { Selection } from "./selection.js";

const entriesShown = 16;
const stateTexts = { running: undefined, paused: "paused", backoff: "restarting", held: "held down", stopped: "stopped" };
const toneOf = ({ state }: ProcessStatus) => (state === "running" ? "muted" : state === "paused" ? "warn" : "bad");

/** `hasQueue`: it shows the pods that have no node yet. */
export function ProcessCard({ process, selection, hasQueue }: { process: ProcessStatus; selection: Selection; hasQueue: boolean }) {
  const { name, state, restarts } = process;
  const { pods } = useCluster();
  const waiting = hasQueue ? pods.value.filter((pod) => pod.state === "waiting") : [];
  const notes = [
    state === "running" && "running",
    restarts > 0 && `restarted ${restarts}×`,
    waiting.length > 0 && `${waiting.length} pending`,
  ];
  return (
    <Card name={name} type="process" tone={toneOf(process)} badge={stateTexts[state]} selection={selection}>
      <small>{notes.filter(Boolean).join(" · ")}</small>
      {hasQueue && (
        <div class="pod-queue">
          {waiting.length === 0 && <small>queue is empty</small>}
          <Pods pods={waiting.slice(0, entriesShown)} isNamed={waiting.length <= 1} selection={selection} />
        </div>
      )}
    </Card>
  );
}

/** All members show the same log entries, up to the `newest` of the cluster. Those that this member lacks are hollow. */
export function StoreCard({ process, newest, selection }: { process: ProcessStatus; newest: number; selection: Selection }) {
  const { name, state, store } = process;
  const applied = useRef(0);
  applied.current = store?.applied ?? applied.current;
  const entries = Array.from({ length: entriesShown }, (_, index) => newest - entriesShown + 1 + index);
  const tone = state !== "running" ? toneOf(process) : !store?.hasLeader ? "warn" : store.role === "leader" ? "good" : "muted";
  return (
    <Card name={name} type="store" tone={tone} badge={stateTexts[state] ?? store?.role ?? "unknown"} selection={selection}>
      <span class="log-entries">
        {entries.map((entry) => (
          <i key={entry} data-missing={entry > applied.current || undefined} />
        ))}
      </span>
      <small>{store ? `term ${store.term} · entry ${store.applied}${store.lag > 0 ? ` · ${store.lag} behind` : ""}` : "no response"}</small>
    </Card>
  );
}
