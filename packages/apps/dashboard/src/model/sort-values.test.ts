import { orderOf, type SortValue } from "./sort-values.js";

it.each<[string, SortValue[]]>([
  ["sizes", ["900k", "1G", "1Gi", "2Gi", "10Gi", "1Ti", "<unset>"]],
  ["CPU", ["5m", "500m", "1", "1500m", "2"]],
  ["numbers", ["-10", "-2", "9.5", "10.25", "100", "1e3"]],
  ["percentages", ["9.5%", "10.25%", "100%"]],
  ["durations", ["100ms", "90s", "5m", "5m10s", "2h", "47h", "2d3h", "1y", "<invalid>"]],
  ["ratios", ["0/1", "1/10", "2/3", "0/0", "1/1", "10/10"]],
  ["addresses", ["9.0.0.1", "10.96.0.9", "10.96.0.10,10.96.0.11", "10.244.2.0/24", "fd00::a", "fd00::10", "fd00:1::1", "None"]],
  ["restarts", ["0", "3", "12"]],
  ["restarts with their age", ["0", "3 (5m ago)", "4", "12 (1m ago)"]],
  ["names", ["node-2", "node-10", "web-9-a", "web-10-a"]],
  ["numbers that are not text", [-1.5, 0, 2, 10, Number.NaN]],
])("orders %s", (_, ordered) => expect(ordered.toReversed().sort(orderOf(ordered))).toEqual(ordered));
