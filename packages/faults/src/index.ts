/** How a host's link is made worse. */
export interface LinkQuality {
  /** Added to every packet, each way. */
  readonly delayMs?: number;
  /** Of all packets, each way. */
  readonly lossPercent?: number;
  /** Bits a second, each way. */
  readonly rateBits?: number;
}

/** What is wrong with what a process writes: it takes longer to reach the disk, or does not. */
export interface DiskQuality {
  readonly delayMs?: number;
  readonly error?: (typeof diskErrors)[number];
}
export const diskErrors = ["full", "broken"] as const;

/** What a program on a node takes away from all others there. */
export interface Pressure {
  /** Processors that it keeps busy. */
  readonly cpus?: number;
  readonly memoryBytes?: number;
  readonly diskBytes?: number;
}
