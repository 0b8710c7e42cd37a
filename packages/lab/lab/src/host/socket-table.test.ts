import { findSocketUser } from "./socket-table.js";

const row = (from: string, to: string, uid: number, inode: number): string =>
  `   1: ${from} ${to} 01 00000000:00000000 00:00000000 00000000  ${uid}        0 ${inode} 1 0000000000000000 20 4 30 10 -1`;
const find = (table: string, address: string): number | undefined =>
  findSocketUser(table, { address, port: 0xc350 }, { address, port: 0x251c });

it.each([
  ["127.0.0.1", "0100007F"],
  ["127.0.0.1", "0000000000000000FFFF00000100007F"],
  ["::ffff:127.0.0.1", "0100007F"],
  ["::1", "00000000000000000000000001000000"],
  ["fd00:10::2:1", "100000FD000000000000000001000200"],
])("finds the user of the client at %s, listed as %s, and not that of the server", (address, listed) => {
  const table = [row(`${listed}:251C`, `${listed}:C350`, 0, 7), row(`${listed}:C350`, `${listed}:251C`, 1001, 8)].join("\n");
  expect(find(table, address)).toBe(1001);
});

it("takes neither a closed socket nor one with another address for the client's", () => {
  expect(find(row("0100007F:C350", "0100007F:251C", 0, 0), "127.0.0.1")).toBeUndefined();
  expect(find(row("0200007F:C350", "0100007F:251C", 0, 8), "127.0.0.1")).toBeUndefined();
});
