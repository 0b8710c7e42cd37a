// Parses the challenges of a WWW-Authenticate header.
// Source: RFC 9110, section 11.6.1.

export interface AuthChallenge {
  /** In lower case: "basic", "bearer". */
  readonly scheme: string;
  readonly parameters: Readonly<Record<string, string>>;
}

/** Reads a WWW-Authenticate header, or several joined by commas. */
export function parseChallenges(header: string): AuthChallenge[] {
  const found: { scheme: string; parameters: Record<string, string> }[] = [];
  // A word with a value belongs to the scheme before it; one without begins another challenge.
  for (const [, word = "", quoted, plain] of header.matchAll(/([\w!#$%&'*+.^`|~-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,"]+)))?/g)) {
    const value = quoted?.replace(/\\(.)/g, "$1") ?? plain;
    const last = found.at(-1);
    if (value === undefined) found.push({ scheme: word.toLowerCase(), parameters: {} });
    else if (last !== undefined) last.parameters[word.toLowerCase()] = value;
  }
  return found;
}
