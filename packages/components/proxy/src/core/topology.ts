// Which endpoints are near enough, by the hints that the EndpointSlice controller wrote. Pure.
//
// Hints count only when every ready endpoint has them and one is meant for this node: a half-written set would overload a few.
// Upstream: pkg/proxy/topology.go.

export interface Hinted {
  readonly ready: boolean;
  /** Zones and nodes whose clients this endpoint is meant for. */
  readonly zones: readonly string[];
  readonly nodes: readonly string[];
}

/** The endpoints without those ready ones that are meant for clients elsewhere; all of them where hints do not apply. */
export function preferNear<T extends Hinted>(
  endpoints: readonly T[],
  node: { readonly name: string; readonly zone: string },
): readonly T[] {
  const ready = endpoints.filter((endpoint) => endpoint.ready);
  const near =
    meantFor(ready, (endpoint) => endpoint.nodes, node.name) ?? meantFor(ready, (endpoint) => endpoint.zones, node.zone) ?? undefined;
  return near === undefined ? endpoints : endpoints.filter((endpoint) => !endpoint.ready || near.has(endpoint));
}

function meantFor<T>(ready: readonly T[], hintsOf: (endpoint: T) => readonly string[], place: string): ReadonlySet<T> | undefined {
  if (place === "" || ready.some((endpoint) => hintsOf(endpoint).length === 0)) return undefined;
  const near = new Set(ready.filter((endpoint) => hintsOf(endpoint).includes(place)));
  return near.size === 0 ? undefined : near;
}
