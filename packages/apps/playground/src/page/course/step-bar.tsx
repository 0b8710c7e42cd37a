// Moves between the steps of a lesson.
import type { JSX } from "preact";
import type { Step } from "../../course/steps.js";

interface Props {
  readonly steps: readonly Step[];
  readonly index: number;
  readonly onSelect: (index: number) => void;
}

export const StepBar = ({ steps, index, onSelect }: Props): JSX.Element => (
  <nav class="step-bar" aria-label="Steps">
    <button type="button" class="button" disabled={index === 0} onClick={() => onSelect(index - 1)}>
      Back
    </button>
    <select aria-label="Step" value={index} onChange={({ currentTarget }) => onSelect(currentTarget.selectedIndex)}>
      {steps.map(({ title }, position) => (
        <option key={position} value={position}>
          {position + 1} of {steps.length}: {title}
        </option>
      ))}
    </select>
    <button type="button" class="button primary" disabled={index === steps.length - 1} onClick={() => onSelect(index + 1)}>
      Next
    </button>
  </nav>
);
