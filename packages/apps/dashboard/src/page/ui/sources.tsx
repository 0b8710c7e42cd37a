// The only components that say that data is loading, outdated or gone.
import type { ComponentChildren, JSX } from "preact";
import { useContext, useState } from "preact/hooks";
import type { Freshness } from "../../model/freshness.js";
import { useCluster } from "../app/hooks.js";
import { SourceContext, SourceScope } from "../app/sources.js";
import { Empty, Marked } from "./basics.js";

export const formatTime = (timeMs: number): string => new Date(timeMs).toLocaleTimeString();

/** The style sheet takes the colour from the elements that follow it. */
export function FreshnessNotice({ freshness, advice = "" }: { freshness: Freshness; advice?: string }): JSX.Element | null {
  if (!("reason" in freshness)) return null;
  const sinceMs = freshness.state === "stale" ? freshness.sinceMs : undefined;
  const age = sinceMs === undefined ? "" : `This is the last known state, from ${formatTime(sinceMs)}.`;
  return (
    <div class="notice" data-tone="warn" data-freshness={freshness.state} role="status">
      <Marked text={[freshness.reason.replace(/\.?$/, "."), age, advice].filter(Boolean).join(" ")} />
    </div>
  );
}

function useOuter(): SourceScope["outer"] {
  const cluster = useCluster();
  return useContext(SourceContext)?.all ?? cluster.freshness;
}

/** Puts a notice above its children if a source that they read is not current, unless an enclosing part already has one. */
export function Sources({ children }: { children: ComponentChildren }): JSX.Element {
  const outer = useOuter();
  const [scope] = useState(() => new SourceScope(outer));
  return (
    <SourceContext.Provider value={scope}>
      <OwnNotice scope={scope} />
      {children}
    </SourceContext.Provider>
  );
}

const OwnNotice = ({ scope: { own, outer } }: { scope: SourceScope }): JSX.Element | null =>
  own.value.state === "gone" || !("reason" in outer.value) ? <FreshnessNotice freshness={own.value} /> : null;

/** The text in place of data that has not arrived. */
export const Missing = (): JSX.Element => <>{"reason" in useOuter().value ? "Not available" : "Loading…"}</>;

export const Loading = (): JSX.Element => <Empty title={<Missing />} />;
