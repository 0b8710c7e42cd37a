// V8 optimises a function after a few thousand calls. For the agents of a node that is a bad bargain: each pod passes through thousands of
// functions, none of them for long, and compiling them took a quarter of the agents' processor time. Loops that are hot, such as over a
// container's output, still get there within a tenth of a second.
import { setV8Flag, v8Major } from "./v8-flags.js";

const patience = 16;
/** V8 12, of Node.js 22, counts calls; those before it count bytes of code. */
const [flag, usual] = v8Major >= 12 ? ["invocation-count-for-turbofan", 3_000] : ["interrupt-budget", 67_584];
/** From Node.js 23 on a quick compiler comes first, and V8 is patient by itself. */
const hasMaglev = Boolean((process.config.variables as { v8_enable_maglev?: number }).v8_enable_maglev);

/** For the whole process. Call it when the start is over: under any flag of V8's, Node.js compiles its own modules anew. */
export function optimiseLate(): void {
  if (!hasMaglev) setV8Flag(flag, usual * patience, usual);
}
