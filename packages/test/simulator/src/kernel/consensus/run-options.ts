import type { LinkOptions } from "@lenj/virtual-world/store";

/** What every run has, whatever its members run. */
export interface RunOptions extends LinkOptions {
  readonly seed: number;
  readonly members: number;
  readonly keys: number;
  readonly thinkMs: number;
  /** Time with faults, then time to recover in. */
  readonly chaosMs: number;
  readonly healMs: number;
  readonly faultEveryMs: number;
  readonly fsyncMs: readonly [number, number];
  /** Who lost a peer learns that nobody listens at its address. */
  readonly noticesDeaths: boolean;
}
