// Collects the freshness of the sources that one part of the page reads. ui/sources.tsx shows it.
import { computed, type ReadonlySignal, signal } from "@preact/signals";
import { createContext } from "preact";
import { useContext, useLayoutEffect } from "preact/hooks";
import { type Freshness, worstOf } from "../../model/freshness.js";

export class SourceScope {
  readonly #sources = signal<readonly { readonly freshness: Freshness }[]>([]);
  readonly own = computed(() => worstOf(this.#sources.value.map(({ freshness }) => freshness)));
  readonly all: ReadonlySignal<Freshness> = computed(() => worstOf([this.outer.value, this.own.value]));

  /** `outer` is the freshness of the enclosing parts. */
  constructor(readonly outer: ReadonlySignal<Freshness>) {}

  /** Returns a function that removes it. */
  add(freshness: Freshness): () => void {
    const source = { freshness };
    this.#sources.value = [...this.#sources.peek(), source];
    return () => (this.#sources.value = this.#sources.peek().filter((other) => other !== source));
  }
}

export const SourceContext = createContext<SourceScope | undefined>(undefined);

/** Reports a source to the enclosing `Sources`. The hooks that read the cluster do so themselves. */
export function useFreshness(freshness: Freshness): void {
  const scope = useContext(SourceContext);
  useLayoutEffect(() => scope?.add(freshness), [scope, JSON.stringify(freshness)]);
}
