import type { LabConfig } from "@lenj/lab";
import { type EgressHost, parseEgressVariable, planEgress } from "./egress-options.js";

const user: EgressHost = { isRoot: false };
const bare: EgressHost = { isRoot: false, slirpProblem: "slirp4netns not found" };
const off: EgressHost = { isRoot: false, isEgressOff: true };
const slirp = { hasEgress: true, usesSlirp: true } as const;

it.each<[string, boolean | undefined, Partial<LabConfig> | undefined, string, EgressHost, object]>([
  ["a new lab has egress", undefined, undefined, "namespaces", user, { egress: "default", ...slirp }],
  ["--no-egress turns it off", false, { egress: "default", ...slirp }, "namespaces", user, { egress: "off" }],
  ["a new lab under the variable has none", undefined, undefined, "namespaces", off, { egress: "off" }],
  ["a lab without the key stays off", undefined, {}, "namespaces", user, { egress: "off" }],
  ["the variable keeps the setting", undefined, { egress: "on", hasEgress: true }, "namespaces", off, { egress: "on" }],
  ["the next start has egress again", undefined, { egress: "on" }, "namespaces", user, { egress: "on", ...slirp }],
  ["a host without slirp4netns gets a lab", undefined, undefined, "namespaces", bare, { egress: "default" }],
  ["root does not get NAT by default", undefined, undefined, "namespaces", { ...bare, isRoot: true }, { egress: "default" }],
  [
    "root gets NAT for --egress",
    undefined,
    { egress: "on", hasEgress: true },
    "namespaces",
    { ...bare, isRoot: true },
    { egress: "on", hasEgress: true },
  ],
  ["a process lab has none", undefined, undefined, "process", user, { egress: "off" }],
  [
    "a Compose lab keeps egress",
    undefined,
    { containers: true, egress: "default" },
    "compose",
    bare,
    { egress: "default", hasEgress: true },
  ],
  ["a Compose lab remembers off", undefined, { containers: true, egress: "off" }, "compose", user, { egress: "off" }],
])("%s", (_, flag, last, backend, host, expected) =>
  expect(planEgress(flag, last as LabConfig | undefined, backend, host)).toStrictEqual(expected),
);

it("refuses what it cannot honour", () => {
  expect(() => planEgress(true, undefined, "namespaces", bare)).toThrow("Cannot turn --egress on: slirp4netns not found");
  expect(() => parseEgressVariable("off", true)).toThrow("while LENJ_EGRESS is off");
  expect(() => parseEgressVariable("false", undefined)).toThrow('LENJ_EGRESS is "false", must be "off" or unset');
  expect([undefined, "", "off"].map((value) => parseEgressVariable(value, undefined))).toEqual([false, false, true]);
});
