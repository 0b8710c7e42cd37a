/** Text that is no YAML as Kubernetes reads it. The message is upstream's: `yaml: line 3: found unknown escape character`. */
export class YAMLError extends Error {
  override readonly name = "YAMLError";
  constructor(
    readonly problem: string,
    /** Counts from 1; absent where the text as a whole is meant. */
    readonly line?: number,
    options?: ErrorOptions,
  ) {
    super(`yaml: ${line === undefined ? "" : `line ${line}: `}${problem}`, options);
  }
}
