// Short reports of what a command did.
import { signal } from "@preact/signals";
import { IconButton, Marked, type Tone } from "./basics.js";

const shownMs = 5_000;
const shownMax = 3;
const shown = signal<readonly { readonly text: string; readonly tone: Tone }[]>([]);
const dismiss = (entry: object): unknown => (shown.value = shown.peek().filter((other) => other !== entry));

/** An error stays until it is dismissed. */
export function toast(text: string, tone: Tone = "good"): void {
  const entry = { text, tone };
  shown.value = [...shown.peek(), entry].slice(-shownMax);
  if (tone !== "bad") setTimeout(() => dismiss(entry), shownMs);
}

export const Toasts = () => (
  <div class="toasts" role="status">
    {shown.value.map((entry) => (
      <div key={entry} data-tone={entry.tone}>
        <span>
          <Marked text={entry.text} />
        </span>
        <IconButton icon="close" label="Dismiss" onClick={() => dismiss(entry)} />
      </div>
    ))}
  </div>
);
