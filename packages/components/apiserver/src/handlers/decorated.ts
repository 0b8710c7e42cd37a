import { CachedObject } from "../core/cached-object.js";
import type { Call } from "./call.js";

/** A state as responses show it. As upstream, subresources and the later events of a watch show what is stored. */
export function decorated({ endpoint: { declaration, subresource } }: Call, state: CachedObject): CachedObject {
  const shown = subresource === undefined ? declaration.decorate?.(state.object) : undefined;
  return shown === undefined ? state : new CachedObject(state.key, state.revision, shown);
}
