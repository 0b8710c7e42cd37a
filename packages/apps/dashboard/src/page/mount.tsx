import { render } from "preact";
import type { DataSource } from "../protocol/source.js";
import { ClusterState } from "./app/cluster-state.js";
import type { Extensions } from "./app/extensions.js";
import { ClusterContext } from "./app/hooks.js";
import { Shell } from "./app/shell.js";
import { tabs, views } from "./registry.js";

/** Renders the dashboard into `element`. Returns a function that removes it. */
export function mountDashboard(element: HTMLElement, source: DataSource, extensions: Extensions = {}): () => void {
  const cluster = new ClusterState(source);
  render(
    <ClusterContext.Provider value={cluster}>
      <Shell {...extensions} views={[...views, ...(extensions.views ?? [])]} tabs={[...tabs, ...(extensions.tabs ?? [])]} />
    </ClusterContext.Provider>,
    element,
  );
  return () => {
    render(null, element);
    cluster.close();
  };
}
