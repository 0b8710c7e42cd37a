// JSON request bodies.

/** The largest int64 as JSON.stringify prints it after JSON.parse has rounded it to a double. It is out of range. */
const roundedInt64Max = /("(?:[^"\\]|\\.)*")|(?<![\d.])(-?)9223372036854776000(?![\d.e])/g;

/** As JSON.stringify, except that an int64 at the end of its range stays in range, so an object that was read can be written back. */
export function encodeBody(body: unknown): string {
  const text = JSON.stringify(body);
  if (!text.includes("9223372036854776000")) return text;
  return text.replace(roundedInt64Max, (_match, quoted: string | undefined, sign: string) => quoted ?? `${sign}9223372036854775807`);
}
