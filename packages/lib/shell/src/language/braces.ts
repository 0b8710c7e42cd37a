// Brace expansion, as in bash: {a,b} and {1..3}.
import { literal } from "./scanner.js";
import { ShellError, type Word, type WordPart } from "./syntax.js";

const rangeLengthMax = 10_000;

/** The scanner makes each unquoted brace and comma a part of its own. */
const textOf = (part: WordPart | undefined): string => (part?.type === "text" && !part.isQuoted ? part.text : "");

function rangeOf([part, extra]: Word): Word[] {
  const [, from, to = ""] = /^(\d+)\.\.(\d+)$/.exec(textOf(part)) ?? [];
  if (from === undefined || extra !== undefined) return [];
  const distance = Number(to) - Number(from);
  if (Math.abs(distance) >= rangeLengthMax) throw new ShellError(`A range can have at most ${rangeLengthMax} numbers`);
  const width = /^0\d/.test(from) ? from.length : 0;
  return Array.from({ length: Math.abs(distance) + 1 }, (_, index) => [
    literal(`${Number(from) + index * Math.sign(distance)}`.padStart(width, "0"), false),
  ]);
}

export function expandBraces(word: Word): Word[] {
  for (const [start, opening] of word.entries()) {
    if (textOf(opening) !== "{") continue;
    const items: WordPart[][] = [[]];
    let [depth, end] = [1, start + 1];
    for (const part of word.slice(end)) {
      depth += Number(textOf(part) === "{") - Number(textOf(part) === "}");
      end += 1;
      if (depth === 0) break;
      if (depth === 1 && textOf(part) === ",") items.push([]);
      else items.at(-1)?.push(part);
    }
    const choices = items.length > 1 ? items : rangeOf(items.flat());
    if (depth === 0 && choices.length > 0)
      return choices.flatMap((choice) => expandBraces([...word.slice(0, start), ...choice, ...word.slice(end)]));
  }
  return [word];
}
