import { splitFlags } from "./known-flags.js";

it("parts flags that are known from others, with their values", () => {
  const args = ["--secure-port=1", "--feature-gates", "A=true", "--allow_privileged", "true", "--audit-policy-file=a", "--runtime-config"];
  expect(splitFlags(args, new Set(["secure-port", "allow-privileged"]))).toEqual({
    known: ["--secure-port=1", "--allow_privileged", "true"],
    unknown: ["--feature-gates", "A=true", "--audit-policy-file=a", "--runtime-config"],
  });
});
