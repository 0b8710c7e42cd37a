/** Warnings of one request, in order, each text once. Source: k8s.io/apiserver pkg/warning; header size limits of filters/warning.go. */
export class Warnings {
  readonly #texts = new Set<string>();

  add(text: string): void {
    if (text !== "") this.#texts.add(text);
  }

  get texts(): readonly string[] {
    return [...this.#texts];
  }
}
