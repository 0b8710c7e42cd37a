// Source: k8s.io/apiserver pkg/endpoints/filters/warning.go, k8s.io/apimachinery pkg/util/net NewWarningHeader.
import { decodeLatin1, encodeUTF8 } from "@lenj/base/bytes";

/** When all texts together are longer, each is cut to `textLengthMax`, and what comes after the limit is left out. */
const totalLengthMax = 4 * 1024;
const textLengthMax = 256;

/** One Warning header value a text: `299 - "text"`, with quotes and backslashes escaped. A text with control characters is not sent. */
export function formatWarnings(texts: readonly string[]): string[] {
  const all = texts.filter((text) => !/\p{Cc}/u.test(text)).map((text) => [...text]);
  const isTooLong = all.reduce((sum, text) => sum + text.length, 0) > totalLengthMax;
  const values: string[] = [];
  let sumLength = 0;
  for (const characters of all) {
    const kept = isTooLong ? characters.slice(0, textLengthMax) : characters;
    if (isTooLong && sumLength >= totalLengthMax) break;
    sumLength += kept.length;
    // Node writes headers byte by character, so each byte of the text becomes one.
    values.push(decodeLatin1(encodeUTF8(`299 - "${kept.join("").replace(/[\\"]/g, "\\$&")}"`)));
  }
  return values;
}
