import { readBitsPerSecond, readBytes, readCPUs, readDurationMs } from "./units.js";

test.each([
  [readDurationMs, { "1m30s": 90_000, "1.5h": 5_400_000, "500ms": 500, "-5m": -300_000, 0: 0 }, ["", "5", "1d", "1 m", "s"]],
  [readBytes, { "1.5Gi": 1_610_612_736, "1Ti": 2 ** 40, "500M": 5e8, "1e9": 1e9, 2048: 2_048 }, ["", "2GB", "512m", "-1Gi", "9Ei"]],
  [readCPUs, { 2: 2, 0.5: 0.5, "1500m": 1.5 }, ["", "0", "-1", "two"]],
  [readBitsPerSecond, { "1.5mbit": 1_500_000, "500Kbit": 500_000, "9bit": 9 }, ["", "0mbit", "10", "10mb"]],
])("%p reads what Kubernetes reads, and nothing else", (read, good, bad) => {
  expect(Object.fromEntries(Object.keys(good).map((text) => [text, read(text)]))).toEqual(good);
  expect(bad.map((text) => read(text))).toEqual(bad.map(() => undefined));
});
