// Runs the admission plugins over one write: first all that may change the object, later all that only judge.
import { type FieldError, isStatusError, newInternalError } from "@lenj/apimachinery";
import type { AdmissionAttributes, AdmissionPlugin, MutatingAttributes } from "./ports.js";

export class AdmissionChain {
  readonly #plugins: readonly AdmissionPlugin[];

  constructor(plugins: readonly AdmissionPlugin[]) {
    this.#plugins = plugins;
  }

  /** Lets plugins change the object in place. Throws StatusError for a rejection. */
  admit(attributes: MutatingAttributes): Promise<void> {
    return this.#run(attributes, (plugin) => plugin.admit?.(attributes));
  }

  /** What plugins add to the kind's own validation. */
  async check(attributes: AdmissionAttributes): Promise<FieldError[]> {
    const errors: FieldError[] = [];
    await this.#run(attributes, (plugin) => plugin.check?.(attributes)?.then((found) => void errors.push(...found)));
    return errors;
  }

  /** Asks plugins about the final object. Throws StatusError for a rejection. */
  validate(attributes: AdmissionAttributes): Promise<void> {
    return this.#run(attributes, (plugin) => plugin.validate?.(attributes));
  }

  /** Most plugins decide at once: only those that do not are waited for. */
  async #run({ operation, signal }: AdmissionAttributes, step: (plugin: AdmissionPlugin) => void | Promise<void>): Promise<void> {
    try {
      for (const plugin of this.#plugins) {
        const pending = plugin.handles(operation) ? step(plugin) : undefined;
        if (pending !== undefined) await pending;
      }
    } catch (error) {
      // The end of the request's time is a timeout, not a failure of a plugin.
      throw isStatusError(error) || (signal.aborted && error === signal.reason) ? error : newInternalError(error);
    }
  }
}
