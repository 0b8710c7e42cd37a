// Cycles in a directed graph whose nodes are the numbers below its size.

export interface Arc {
  readonly from: number;
  readonly to: number;
  /** It does not count in the length of a cycle. */
  readonly isFree?: boolean;
}

/** The search for a cycle starts from at most this many nodes of a component. */
const startsMax = 100;

export class Graph<A extends Arc> {
  readonly #out: (A[] | undefined)[];
  /** Of each node. An arc between two components leads to the lower number. */
  readonly componentOf: Int32Array;
  /** The components with more than one node. */
  readonly tangles: number[][] = [];

  constructor(size: number, arcs: readonly A[]) {
    this.#out = new Array(size);
    for (const arc of arcs) (this.#out[arc.from] ??= []).push(arc);
    this.componentOf = new Int32Array(size).fill(-1);
    this.#findComponents();
  }

  /** Tarjan's algorithm, without recursion. */
  #findComponents(): void {
    const { componentOf } = this;
    const [index, low, next] = [0, 0, 0].map(() => new Int32Array(componentOf.length)) as [Int32Array, Int32Array, Int32Array];
    const [path, open]: [number[], number[]] = [[], []];
    let [visited, components] = [0, 0];
    const enter = (node: number): void => {
      index[node] = low[node] = ++visited;
      path.push(node);
      open.push(node);
    };
    for (let root = componentOf.length - 1; root >= 0; root--) {
      if (index[root] === 0) enter(root);
      for (let node = path.at(-1); node !== undefined; node = path.at(-1)) {
        const to = this.#out[node]?.[next[node] as number]?.to;
        if (to === undefined) {
          path.pop();
          if (low[node] !== index[node]) continue;
          const members = open.splice(open.lastIndexOf(node));
          for (const member of members) componentOf[member] = components;
          components++;
          if (members.length > 1) this.tangles.push(members);
        } else if (index[to] === 0) enter(to);
        else {
          if (componentOf[to] === -1) low[node] = Math.min(low[node] as number, low[to] as number);
          (next[node] as number)++;
        }
      }
    }
  }

  /** The shortest among the cycles through the first of `starts`, which lie in one tangle. */
  findShortCycle(starts: readonly number[]): A[] {
    let [best, lengthMax]: [A[], number] = [[], Number.POSITIVE_INFINITY];
    for (const start of starts.slice(0, startsMax)) {
      const cycle = this.#findCycleThrough(start, lengthMax);
      if (cycle === undefined) continue;
      [best, lengthMax] = [cycle, cycle.filter(({ isFree }) => !isFree).length - 1];
      if (lengthMax < 2) break;
    }
    return best;
  }

  #findCycleThrough(start: number, lengthMax: number): A[] | undefined {
    const reachedBy = new Map<number, A>();
    const isInside = ({ to }: A): boolean => this.componentOf[to] === this.componentOf[start] && !reachedBy.has(to);
    // The arcs that end paths of one length. A free arc adds to the layer that is being read.
    let [layer, further]: [A[], A[]] = [[], []];
    const leave = (node: number): void => {
      for (const arc of this.#out[node] ?? []) if (isInside(arc)) (arc.isFree ? layer : further).push(arc);
    };
    leave(start);
    for (let length = 0; length <= lengthMax && layer.length + further.length > 0; length++, [layer, further] = [further, []])
      for (const arc of layer) {
        if (!isInside(arc)) continue;
        reachedBy.set(arc.to, arc);
        if (arc.to !== start) leave(arc.to);
        else {
          const cycle = [arc];
          for (let { from } = arc; from !== start; { from } = cycle.at(-1) as A) cycle.push(reachedBy.get(from) as A);
          return cycle.reverse();
        }
      }
    return undefined;
  }
}
