import type { KubernetesObject } from "@lenj/apimachinery";
import { type Encodings, keptEncodings } from "./kept-encodings.js";

/**
 * One state of one stored object, with the encodings made of it so far: whatever is sent to many clients is encoded once.
 * `object` carries its resourceVersion and is shared: never mutate it.
 */
export class CachedObject {
  #encodings: Encodings | undefined;

  constructor(
    /** Below the resource's prefix: `<namespace>/<name>` or `<name>`. */
    readonly key: string,
    readonly revision: number,
    readonly object: KubernetesObject,
    /** The store has it in a version that is no longer the one to store: writing it again is worth while. */
    readonly isOutdated = false,
  ) {}

  get name(): string {
    return this.object.metadata?.name ?? "";
  }

  get namespace(): string {
    return this.object.metadata?.namespace ?? "";
  }

  /** What `make` returned for `form` before, as long as there is room to keep it; a text as its UTF-8. */
  encoded(form: string, make: () => Uint8Array | string): Uint8Array {
    return this.#encodings?.get(form) ?? keptEncodings.add((this.#encodings ??= new Map()), form, make());
  }
}
