// Resource quantities as the numbers that cgroups and the scheduler count in.
// Doubles suffice here: capacities and limits of one node stay far below 2^53.
import { Quantity } from "@lenj/apimachinery";

/** Admission sums the requests of all pods for each new one, and a node sees few distinct quantities. */
const parsed = new Map<string | number, number>();
const parsedMax = 1_000;

/** The value of a quantity ("100m", "64Mi", "1e3"), or undefined if it is invalid. */
export function parseAmount(quantity: string | number): number | undefined {
  if (parsed.size >= parsedMax) parsed.clear();
  try {
    if (!parsed.has(quantity)) {
      const { unscaled, scale } = Quantity.parse(quantity);
      // Unlike toNumber(), this gives "0.3" and "300m" the same value.
      parsed.set(quantity, Number(`${unscaled}e${scale}`));
    }
  } catch {
    return undefined;
  }
  return parsed.get(quantity);
}

/** Whole units, rounded up as upstream's Value() does; 0 for a missing quantity. */
export function wholeUnits(quantity: string | number | undefined): number {
  return roundUp(quantity === undefined ? 0 : (parseAmount(quantity) ?? 0));
}

/** Thousandths, rounded up as upstream's MilliValue() does; 0 for a missing quantity. */
export function milliUnits(quantity: string | number | undefined): number {
  return roundUp((quantity === undefined ? 0 : (parseAmount(quantity) ?? 0)) * 1000);
}

/** CPU in canonical form: "1500m", "2". */
export function formatMilliCPU(milli: number): string {
  return milli % 1000 === 0 ? String(milli / 1000) : `${milli}m`;
}

/** Memory in canonical form of whole Ki: "24683520Ki". */
export function formatKi(bytes: number): string {
  return `${Math.floor(bytes / 1024)}Ki`;
}

/** A number of bytes as upstream prints quantities: "50Mi", "98164Ki", "1000". */
export function formatBinary(bytes: number): string {
  return Number.isInteger(bytes) && bytes % 1024 === 0 ? Quantity.of(bytes, "BinarySI").toString() : String(bytes);
}

// 0.1 * 1000 is 100.00000000000001: an excess that small is arithmetic, not amount.
function roundUp(value: number): number {
  const rounded = Math.round(value);
  return Math.abs(value - rounded) <= Number.EPSILON * Math.abs(value) ? rounded : Math.ceil(value);
}
