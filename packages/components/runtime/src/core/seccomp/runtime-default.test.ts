import { runtimeDefaultProfile } from "./runtime-default.js";

const rulesOf = (call: string, ...capabilities: string[]) =>
  (runtimeDefaultProfile("x64", new Set(capabilities)).syscalls ?? []).filter(({ names }) => names.includes(call));

it("allows pidfd_getfd only with SYS_PTRACE", () => {
  expect(rulesOf("pidfd_getfd")).toEqual([]);
  expect(rulesOf("pidfd_getfd", "SYS_PTRACE")).toMatchObject([{ action: "SCMP_ACT_ALLOW" }]);
});

it("allows every socket family but AF_ALG and AF_VSOCK", () => {
  const families = rulesOf("socket").map(({ args }) => `${args?.[0]?.op} ${args?.[0]?.value}`);
  expect(families).toEqual(["SCMP_CMP_LT 38", "SCMP_CMP_EQ 39", "SCMP_CMP_GT 40"]);
});
