// Parsing a key and its certificates takes OpenSSL several milliseconds, which a client would spend on every connection attempt.
import { createSecureContext, type SecureContext } from "node:tls";

/** PEM texts. */
export interface TLSMaterial {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** Beyond this number, the cache starts empty again. */
const contextsMax = 32;
const contexts = new Map<string, SecureContext>();

/** Throws Error if the material is invalid. */
export function clientSecureContext({ ca, cert, key }: TLSMaterial): SecureContext {
  const id = JSON.stringify([ca, cert, key]);
  let context = contexts.get(id);
  if (context === undefined) {
    context = createSecureContext({ ca, cert, key });
    if (contexts.size >= contextsMax) contexts.clear();
    contexts.set(id, context);
  }
  return context;
}
