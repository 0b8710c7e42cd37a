// Tabs with the keys of the WAI-ARIA pattern: arrows move the focus, and Enter or Space selects.
import type { ComponentChildren } from "preact";

export interface TabsProps {
  readonly label: string;
  readonly tabs: readonly { readonly id: string; readonly title: string }[];
  readonly selected: string;
  readonly onSelect: (id: string) => void;
  /** The content of the selected tab. */
  readonly children?: ComponentChildren;
}

export const Tabs = ({ label, tabs, selected, onSelect, children }: TabsProps) => (
  <>
    <div class="tabs" role="tablist" aria-label={label} onKeyDown={moveFocus}>
      {tabs.map(({ id, title }) => (
        <button
          key={id}
          type="button"
          role="tab"
          aria-selected={id === selected}
          tabIndex={id === selected ? 0 : -1}
          onClick={() => onSelect(id)}
        >
          {title}
        </button>
      ))}
    </div>
    {children && (
      // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls the panel.
      <div key={selected} class="tab-panel" role="tabpanel" tabIndex={0} aria-label={tabs.find(({ id }) => id === selected)?.title}>
        {children}
      </div>
    )}
  </>
);

function moveFocus(event: KeyboardEvent): void {
  const tabs = [...(event.currentTarget as HTMLElement).querySelectorAll("button")];
  const index = tabs.indexOf(event.target as HTMLButtonElement);
  const next = { ArrowLeft: index - 1, ArrowRight: (index + 1) % tabs.length, Home: 0, End: -1 }[event.key];
  if (next === undefined) return;
  event.preventDefault();
  tabs.at(next)?.focus();
}
