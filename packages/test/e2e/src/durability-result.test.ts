import { type Report, type Result, resultOf } from "./durability-result.js";

const [one, two] = [
  { name: "db-one", consistency: "linearizable", lostWrites: [] },
  { name: "db-two", consistency: "linearizable", lostWrites: [] },
] as const;
const unhealthy = (problem: string): Partial<Report> => ({ violations: [{ text: `not healthy 60.0 s after the end: ${problem}` }] });

it.each<[Result, Result, Partial<Report>]>([
  ["no alarm", "no alarm", {}],
  ["lost writes", "no alarm", { clients: [{ ...one, lostWrites: [1] }, two], violations: [{ text: "client db-one: 1 lost write" }] }],
  ["did not start again", "no alarm", unhealthy("no operation of client db-one has succeeded since the end")],
  ["other alarm", "no alarm", unhealthy("statefulset default/db-one has 2 of 3 pods Ready")],
  ["INCONCLUSIVE", "INCONCLUSIVE", unhealthy("the api-server is not responding")],
  ["INCONCLUSIVE", "no alarm", { inconclusive: ["no read operation of client db-one succeeded"] }],
  ["INCONCLUSIVE", "no alarm", { notChecked: ["loss of unsynced writes in pvc/default/data-db-one-0"] }],
  ["ERROR", "no alarm", { clients: [two] }],
])("two stores of one run get %s and %s (case %#)", (first, second, part) => {
  const report = { clients: [one, two], violations: [], inconclusive: [], notChecked: [], ...part };
  expect([resultOf(one.name, report), resultOf(two.name, report)]).toEqual([first, second]);
});
