import { createContext, Script } from "node:vm";

const context = createContext();
const script = new Script("work()");

/** Only the timeout of node:vm can stop a regular expression that backtracks. */
export function runWithin<T>(timeoutMs: number, work: () => T): T | undefined {
  try {
    return script.runInContext(Object.assign(context, { work }), { timeout: timeoutMs }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
    return undefined;
  }
}
