// Orders the values of a column by what they mean. Pure.

export type SortValue = string | number;
/** Numbers to compare one after the other; undefined if the text has another form. */
type Parser = (text: string) => readonly number[] | undefined;

const secondsPer: Readonly<Record<string, number>> = { ms: 0.001, s: 1, m: 60, h: 3_600, d: 86_400, y: 31_536_000 };

/** Also a percentage, and the "3 (5m ago)" of a Restarts column. */
const parseQuantity: Parser = (text) => {
  const [, number, prefix, isBinary] = /^([+-]?\d*\.?\d+(?:[eE][+-]?\d+)?)(?:([numkKMGTPE])(i)?|%| \(.*)?$/.exec(text) ?? [];
  const power = prefix === undefined ? 0 : "num KMGTPE".indexOf(prefix.replace("k", "K")) - 3;
  return number === undefined ? undefined : [Number(number) * (isBinary ? 1_024 : 1_000) ** power];
};

const parseDuration: Parser = (text) => {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|[smhdy])/gy)];
  if (text === "" || parts.map(([part]) => part).join("") !== text) return undefined;
  return [parts.reduce((sum, [, number, unit = ""]) => sum + Number(number) * (secondsPer[unit] ?? 0), 0)];
};

/** "2/3" of a Ready column. Nothing is missing from "0/0". */
const parseRatio: Parser = (text) => {
  const [, part, whole] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  return part === undefined || whole === undefined ? undefined : [whole === 0 ? 1 : part / whole, whole];
};

/** The first address of a list, or the start of a CIDR. IPv4 comes before IPv6. */
const parseAddress: Parser = (text) => {
  const [address = ""] = text.split(/[,/]/);
  if (/^\d+(\.\d+){3}$/.test(address)) return [4, ...address.split(".").map(Number)];
  if (!/^[\da-f:]+$/i.test(address)) return undefined;
  const [head = [], tail] = address
    .split("::")
    .map((half) => half.split(":").flatMap((group) => (group ? Number.parseInt(group, 16) : [])));
  if (tail === undefined) return head.length === 8 ? [6, ...head] : undefined;
  return [6, ...head, ...Array.from({ length: 8 - head.length - tail.length }, () => 0), ...tail];
};

/** Compares runs of digits as numbers: "web-2" before "web-10". */
const collator = new Intl.Collator("en", { numeric: true });

/**
 * The form that most of `values` have applies to all, because "5m" is a duration beside "90s" and a quantity beside "2".
 * Values of another form, such as "<none>", come last.
 */
export function orderOf(values: readonly SortValue[]): (a: SortValue, b: SortValue) => number {
  const distinct = [...new Set(values)];
  const [keys] = [parseQuantity, parseDuration, parseRatio, parseAddress]
    .map((parse) => new Map(distinct.map((value) => [value, parse(String(value))] as const).filter(([, key]) => key !== undefined)))
    .sort((a, b) => b.size - a.size);
  return (a, b) => {
    const [left, right] = [keys?.get(a), keys?.get(b)];
    if (left && right) return left.reduce((order, number, index) => order || number - (right[index] ?? 0), 0);
    return left ? -1 : right ? 1 : collator.compare(String(a), String(b));
  };
}
