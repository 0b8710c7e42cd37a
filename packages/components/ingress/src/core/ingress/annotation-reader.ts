// Reads the annotations of one Ingress, and accounts for those that are invalid or that nothing read. Pure.
//
// A1. An annotation that changes responses and is not honoured closes the routes of its Ingress.
import { coded } from "@lenj/base";
import { changesResponses, nginxPrefix } from "../controller-annotations.js";
import type { Problem } from "../objects.js";

/** In ingress-nginx these apply to every Ingress of the host. */
const hostWide = /\/(auth-tls-|(server-snippet|ssl-passthrough|ssl-ciphers)$)/;
/** ingress-nginx uses its default in place of an invalid value of these. */
const lenient = /\/proxy-(body-size|(connect|send|read)-timeout)$/;
/** Older controllers read it, so charts repeat their annotations with it. */
const formerPrefix = "ingress.kubernetes.io/";

export class AnnotationReader {
  readonly #unread: Map<string, string>;
  readonly problems: Problem[] = [];
  /** Why the routes are closed; undefined: they are not. */
  closedBecause: string | undefined;
  closesHosts = false;

  constructor(private readonly annotations: Readonly<Record<string, string>> = {}) {
    this.#unread = new Map(Object.entries(annotations).sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /**
   * Undefined: it is absent, empty or invalid. A name without a prefix is ingress-nginx's. `parse` returns undefined for a value that is
   * not `expected`.
   */
  read<T>(name: string, expected: string, parse: (text: string) => T | undefined): T | undefined {
    const key = name.includes("/") ? name : `${nginxPrefix}${name}`;
    const text = this.#unread.get(key)?.trim() ?? "";
    this.#unread.delete(key);
    const value = text === "" ? undefined : parse(text);
    if (text !== "" && value === undefined)
      this.#reject("InvalidAnnotation", key, `must be ${expected}, but is ${JSON.stringify(text.slice(0, 100))}`);
    return value;
  }

  text(name: string, expected: string, pattern: RegExp): string | undefined {
    return this.read(name, expected, (text) => (pattern.test(text) ? text : undefined));
  }

  flag(name: string): boolean | undefined {
    return this.read(name, '"true" or "false"', (text) =>
      /^(1|t|true)$/i.test(text) ? true : /^(0|f|false)$/i.test(text) ? false : undefined,
    );
  }

  integer(name: string, min: number, max: number): number | undefined {
    return this.read(name, `an integer from ${min} to ${max}`, (text) =>
      /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max ? Number(text) : undefined,
    );
  }

  /** A1. */
  close(reason: string, cause: string): void {
    this.closedBecause ??= cause;
    this.problems.push({ reason, message: coded("ingress-closed", `The routes of this Ingress are closed (503), because ${cause}.`) });
  }

  /** Call last. `implied` has the values that apply where an annotation is absent, by name. */
  reportUnread(implied: Readonly<Record<string, string>>): void {
    for (const [key, value] of this.#unread) {
      const name = key.slice(formerPrefix.length);
      const isRepeated = key.startsWith(formerPrefix) && value === (this.annotations[`${nginxPrefix}${name}`] ?? implied[name]);
      if (!isRepeated && changesResponses(key, value)) this.#reject("UnsupportedAnnotation", key, "is not supported by Lenj");
    }
  }

  #reject(reason: string, key: string, what: string): void {
    if (reason === "InvalidAnnotation" && lenient.test(key))
      return void this.problems.push({ reason, message: `The annotation ${key} ${what}. As in ingress-nginx, the default applies.` });
    this.close(reason, `the annotation ${key} ${what}`);
    this.closesHosts ||= hostWide.test(key);
  }
}
