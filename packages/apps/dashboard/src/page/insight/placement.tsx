// The two phases of a scheduling cycle, by node and plugin.
import type { JSX } from "preact";
import { type Placement, totalOf } from "../../model/insight/placement.js";
import { nodeRef } from "../../model/object-ref.js";
import { Badge, ObjectLink } from "../ui/basics.js";

export function Filters({ placement }: { readonly placement: Placement }): JSX.Element {
  const { feasible, feasibleCount, rejected, rejectedCount, filters } = placement;
  const omitted = feasibleCount + rejectedCount - new Set([...feasible, ...rejected].map(({ node }) => node)).size;
  return (
    <div class="stack">
      <h3>
        Filter: {feasibleCount} of {feasibleCount + rejectedCount} evaluated nodes are feasible
      </h3>
      <ul class="filter-results">
        {feasible.map(({ node }) => (
          <li key={node}>
            <ObjectLink target={nodeRef(node)}>{node}</ObjectLink> <Badge tone="good">passed</Badge>
          </li>
        ))}
        {rejected.map(({ node, plugin, reasons }) => (
          <li key={`${node} ${plugin}`}>
            <ObjectLink target={nodeRef(node)}>{node}</ObjectLink> <Badge tone="bad">{plugin}</Badge> <span>{reasons.join(", ")}</span>
          </li>
        ))}
        {omitted > 0 && <li class="muted">and {omitted} more</li>}
      </ul>
      {filters !== undefined && (
        <details>
          <summary>Filter plugins, in order</summary>
          <p class="muted">{filters.join(", ")}. The first plugin that rejects a node ends its evaluation.</p>
        </details>
      )}
    </div>
  );
}

export function Scores({ placement: { feasible, scorers, weights } }: { readonly placement: Placement }): JSX.Element | null {
  if (scorers.length === 0) return null;
  const highest = Math.max(1, ...feasible.flatMap(({ scores }) => scores));
  return (
    <div class="stack">
      <h3>Score</h3>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it. */}
      <div class="scores" tabIndex={0}>
        <table class="plain">
          <thead>
            <tr>
              <th>Plugin</th>
              {feasible.map(({ node }) => (
                <th key={node}>{node}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {scorers.map((plugin, index) => (
              <tr key={plugin}>
                <th scope="row">
                  {plugin} {weights && <span class="muted">×{weights[index]}</span>}
                </th>
                {feasible.map(({ node, scores }) => (
                  <td key={node}>
                    {scores[index]}
                    <i style={{ width: `${(100 * (scores[index] ?? 0)) / highest}%` }} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
          <tfoot>
            <tr>
              <th scope="row">Total</th>
              {feasible.map(({ node, scores }) => (
                <td key={node}>{totalOf(scores)}</td>
              ))}
            </tr>
          </tfoot>
        </table>
      </div>
      <p class="muted">Each plugin scores a node from 0 to 100. The table shows that score times the plugin's weight.</p>
    </div>
  );
}
