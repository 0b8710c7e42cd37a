import { readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import { adviceByCode } from "./problem-codes.js";
import { trialStages } from "./trial-pod.js";

it("has an entry in the manual for every code of a problem, of a stage of `lenj doctor` and of a host check", () => {
  const read = (path: string): string => readFileSync(lenjPath(path), "utf8");
  const entries = `${read("docs/codes/status.yaml")}${read("docs/codes/doctor.yaml")}`;
  const hostCodes = read("packages/lab/lab/src/host/diagnosis.ts").match(/(?<=")host-[a-z-]+(?=")/g) ?? [];
  expect(hostCodes).toContain("host-docker");
  const codes = [...Object.keys(adviceByCode), ...Object.keys(trialStages), ...hostCodes];
  expect(codes.filter((code) => !entries.includes(`\n  ${code}:\n`))).toEqual([]);
});
