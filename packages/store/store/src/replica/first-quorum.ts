/** Says once, after a start, that this member reaches a quorum. */
export interface FirstQuorumOptions {
  readonly memberID: bigint;
  readonly voters: () => readonly bigint[];
  readonly isConnected: (id: bigint) => boolean;
  readonly onReached: () => void;
}

export class FirstQuorum {
  #isReached = false;

  constructor(private readonly options: FirstQuorumOptions) {}

  /** To be called now and then. */
  look(): void {
    if (this.#isReached) return;
    const { memberID, voters, isConnected, onReached } = this.options;
    const all = voters();
    const reached = all.filter((id) => id === memberID || isConnected(id)).length;
    if (!all.includes(memberID) || reached <= all.length / 2) return;
    this.#isReached = true;
    onReached();
  }
}
