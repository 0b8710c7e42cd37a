// What the network benchmark exchanges with its child process.

export interface NetworkSettings {
  readonly folder: string;
  /** Paths; empty: ours alone. */
  readonly kubeProxy: string;
  readonly coredns: string;
  readonly services: number;
  readonly rounds: number;
}

/** What goes to the parent process, a line each. */
export interface NetworkRow {
  readonly row: string;
  /** Ours first. */
  readonly sides: readonly (readonly [name: string, value: number])[];
}
