import type { LevelDatabase } from "@lenj/store/testing";

/** From each write, one row. */
export function leaveOutRows(database: LevelDatabase): void {
  const write = database.write.bind(database);
  database.write = (operations) => write([...operations].filter((_, at, all) => at !== all.length >> 1));
}
