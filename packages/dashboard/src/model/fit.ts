// How large nodes and their pods can be drawn so that all of them are to be seen. Pure.

export interface Room {
  readonly width: number;
  readonly height: number;
  readonly nodes: number;
  /** On the fullest node. */
  readonly pods: number;
  /** Height of a node's title, and the space around what is in a box. */
  readonly title: number;
}

export interface Fit {
  readonly columns: number;
  /** Side of a pod's square in pixels; the space to the next is a fifth of it. */
  readonly pod: number;
  /** Of pods in a box. */
  readonly lines: number;
}

const podMin = 5;
const podMax = 30;
const gap = 8;
const oneRowMax = 6;

/** The largest squares that fit; where none do, the smallest that one can see, and the page scrolls. */
export function fitNodes({ width, height, nodes, pods, title }: Room): Fit {
  const linesOf = (columns: number, pod: number): number =>
    Math.ceil(pods / Math.max(1, Math.floor((width / columns - gap - title) / (pod * 1.2))));
  const widest = Math.max(1, Math.min(nodes, Math.floor(width / (title * 4))));
  let best: Fit = { columns: widest, pod: podMin, lines: linesOf(widest, podMin) };
  // Few nodes stand in one row, however much room there is.
  for (let columns = nodes <= oneRowMax ? nodes : 1; columns <= widest; columns++) {
    for (let pod = podMax; pod > best.pod; pod--) {
      const lines = linesOf(columns, pod);
      if (Math.ceil(nodes / columns) * (title * 2 + lines * pod * 1.2 + gap) <= height) best = { columns, pod, lines };
    }
  }
  return best;
}
