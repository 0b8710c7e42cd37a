import { mergeFindings } from "./findings.js";

const storage = (problem?: string) => ({ type: "Storage", subject: "lab", problem });
const admission = { type: "Admission", subject: "lab", problem: undefined };
const merge = (...problems: (string | undefined)[]) =>
  mergeFindings(new Map(problems.map((problem, n) => [`apiserver-${n + 1}`, [storage(problem), admission]])));

it("keeps what all API servers agree on", () => {
  expect(merge(undefined, undefined)).toEqual([storage(), admission]);
  expect(merge("no key", "no key")).toEqual([storage("no key"), admission]);
});

it("warns about a problem that only some have, whichever they are", () => {
  expect(merge("no key", undefined)).toEqual([{ ...storage("only through apiserver-1: no key"), isOptional: true }, admission]);
  expect(merge(undefined, "no key", "no key")[0]).toEqual({
    ...storage("only through apiserver-2, apiserver-3: no key"),
    isOptional: true,
  });
});
