// Reads the annotations of one Ingress, and accounts for those that are invalid or that nothing read. Pure.
//
// A1. An annotation that restricts access and is not enforced closes the routes of its Ingress.
import type { Problem } from "../objects.js";

export const nginxPrefix = "nginx.ingress.kubernetes.io/";

/** Annotations that configure some ingress controller. Others, such as cert-manager's, are not meant for the proxy. */
const ofControllers =
  /^(([a-z0-9-]+\.)*ingress\.kubernetes\.io|nginx\.(org|com)|appprotect\.f5\.com|haproxy\.(org|com)|haproxy-ingress\.github\.io|konghq\.com|projectcontour\.io|k8s\.apisix\.apache\.org)\//;
/** By the part after the prefix. A snippet or middleware may do anything, so it counts as a restriction. */
const restricting =
  /auth|jwt|oidc|snippet|middleware|plugin|policies|(allow|white|deny|black|block)-?list|source-range|cidrs|security-groups|modsecurity|owasp|waf|app-protect|tls\.options|client-c|verify-client|entrypoints/i;
/** Their names match, but ignoring them lets nobody in. */
const harmless = /^(enable-global-auth|limit-(allow|white)list)$/;
/** In ingress-nginx these apply to every Ingress of the host. */
const hostWide = /^(auth-tls-|server-snippet$)/;

export class AnnotationReader {
  readonly #unread: Map<string, string>;
  readonly problems: Problem[] = [];
  /** Why the routes are closed; undefined: they are not. */
  closedBecause: string | undefined;
  closesHosts = false;

  constructor(annotations: Readonly<Record<string, string>> = {}) {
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
    this.problems.push({ reason, message: `The routes of this Ingress are closed (503), because ${cause}.` });
  }

  /** Call last. */
  reportUnread(): void {
    for (const [key, value] of this.#unread) {
      if (!ofControllers.test(key)) continue;
      const isOff = value.trim() === "" || (value === "false" && /\/enable-/.test(key));
      if (!isOff) this.#reject("UnsupportedAnnotation", key, "is not supported by Lenj");
    }
  }

  #reject(reason: string, key: string, what: string): void {
    const name = key.slice(key.indexOf("/") + 1);
    if (restricting.test(name) && !harmless.test(name)) {
      this.close(reason, `the annotation ${key} may restrict access and ${what}`);
      this.closesHosts ||= hostWide.test(name);
    } else this.problems.push({ reason, message: `The annotation ${key} ${what}. It is ignored.` });
  }
}
