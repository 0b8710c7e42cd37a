// Chooses among the candidates of a PodSelection. Pure.

export interface Named {
  readonly name: string;
  readonly addresses: readonly string[];
}

/** The candidates that the most outputs name, by name, DNS name or IP address. */
export function mostNamed<T extends Named>(candidates: readonly T[], outputs: readonly string[]): T[] {
  const isNamedIn = ({ name, addresses }: Named, output: string): boolean =>
    output.split(/[^\w.-]+/).some((word) => word === name || word.startsWith(`${name}.`) || addresses.includes(word)) ||
    output.split(/[^\w:]+/).some((word) => addresses.includes(word));
  const votes = candidates.map((candidate) => outputs.filter((output) => isNamedIn(candidate, output)).length);
  return candidates.filter((_, index) => votes[index] === Math.max(1, ...votes));
}
