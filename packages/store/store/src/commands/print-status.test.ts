import { formatBytes, formatStatus } from "./print-status.js";

describe("formatStatus()", () => {
  it("draws the table that etcdctl draws, also round a hash that begins with a zero", () => {
    const status = { hash: 0x5d2a7db, revision: 128, totalKey: 134, totalSize: 508_000 };
    expect(formatStatus(status, "table")).toBe(
      [
        "+---------+----------+------------+------------+",
        "|  HASH   | REVISION | TOTAL KEYS | TOTAL SIZE |",
        "+---------+----------+------------+------------+",
        "| 5d2a7db |      128 |        134 |     508 kB |",
        "+---------+----------+------------+------------+",
      ].join("\n"),
    );
  });
});

it.each([
  [7, "7 B"],
  [1_500, "1.5 kB"],
  [532_480, "532 kB"],
  [533_500, "534 kB"],
  [12_000_000, "12 MB"],
])("%s bytes are %s, as etcdctl rounds them", (bytes, text) => {
  expect(formatBytes(bytes)).toBe(text);
});
