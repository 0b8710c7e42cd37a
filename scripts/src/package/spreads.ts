// In Node.js 20, a literal that starts with a spread and adds a property, such as `{ ...options, signal }`, gets a new hidden class every
// time it runs. That is slow, and so is every later read of the object. Literals that start with anything else share their classes.

/** A rest element of a pattern is never followed by a comma or a call. */
const leadingSpread = /\{\n?\.\.\.(?=[\w$.#\n]+[,(])/g;

/** Starts such literals with `...null`, which adds no property. Takes minified code, because the minifier would remove it again. */
export function withStableSpreads(code: string): string {
  return code.replace(leadingSpread, "{...null,...");
}
