// Former exports, kept for programs that were written against earlier releases.
import * as wire from "@lenj/base/wire";

/** @deprecated Import it from @lenj/base/wire. */
export const sizeOfVarint = wire.sizeOfVarint;
/** @deprecated Import it from @lenj/base/wire. */
export const writeVarint = wire.writeVarint;
