// Bounds of sizes and costs. Nothing exceeds what 64 bits hold.

/** All that is known of a size or cost before the data is. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

export const most = 2 ** 64;

export const exactly = (value: number): Range => ({ min: value, max: value });
export const unknown: Range = { min: 0, max: most };
export const nothing = exactly(0);

const capped = (value: number): number => Math.min(value, most);

export const sum = (...ranges: readonly Range[]): Range =>
  ranges.reduce((a, b) => ({ min: capped(a.min + b.min), max: capped(a.max + b.max) }), nothing);
export const product = (a: Range, b: Range): Range => ({ min: capped(a.min * b.min), max: capped(a.max * b.max) });
export const scaled = (a: Range, factor: number): Range => ({
  min: capped(Math.ceil(a.min * factor)),
  max: capped(Math.ceil(a.max * factor)),
});
export const union = (a: Range, b: Range): Range => ({ min: Math.min(a.min, b.min), max: Math.max(a.max, b.max) });
