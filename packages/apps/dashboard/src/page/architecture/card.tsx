import type { ComponentChildren } from "preact";
import { Badge, type Tone } from "../ui/basics.js";
import type { Selection } from "./selection.js";

interface CardProps {
  readonly name: string;
  readonly type: "store" | "process" | "node";
  readonly tone: Tone;
  readonly badge: string | undefined;
  readonly selection: Selection;
  readonly children?: ComponentChildren;
}

/** A host on the stage. Its button covers the card, below the buttons of its pods. */
export const Card = ({ name, type, tone, badge, selection, children }: CardProps) => (
  <div
    class={`host ${type}`}
    data-host={name}
    data-state={tone}
    data-leads={badge === "leader" || undefined}
    data-lit={selection.lit.value.includes(name) || undefined}
  >
    <button
      type="button"
      class="host-head"
      aria-pressed={selection.choice.value.host === name}
      onClick={() => selection.choose({ host: name })}
    >
      <span class="name">{name}</span> {badge && <Badge tone={tone}>{badge}</Badge>}
    </button>
    {children}
  </div>
);
