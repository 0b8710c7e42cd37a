import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { groupFailures } from "../../core/findings.js";
import { stuck } from "../../core/oracles.js";
import type { CampaignResult, Finding, PlanSummary } from "../../result.js";
import { prepareReports, publishReports } from "./report-files.js";

const markup = '<img src="x"> & `more`';
const plan: PlanSummary = { id: "crash-after:1", kind: "crash-after", step: 0, description: `A crash ${markup}` };
const finding: Finding = {
  fingerprint: "f1",
  plan,
  otherPlans: [{ ...plan, id: "conflict:1", kind: "conflict" }],
  symptoms: [{ oracle: "duplicate", subject: markup, message: markup, fields: [{ path: markup, expected: markup }] }],
  story: [{ type: "log", text: `\x1b[31mred\x1b[0m\x07${markup}` }],
};
const failed: CampaignResult = {
  file: markup,
  replayCommand: ["lenj", "check-operator", "my check.yaml", "--replay"],
  steps: [markup],
  findings: [finding],
  plans: [
    { ...plan, outcome: "failed", durationMs: 1 },
    { ...plan, id: "throttle:1", kind: "throttle", outcome: "left-out", reason: "over budget", durationMs: 0 },
  ],
  prunedCount: 0,
  runCount: 4,
  learnedFields: [markup],
  maskedFields: [{ field: "Secret/a data.password", reason: "varies" }],
  unreachedRequests: ["create events"],
  delays: { resyncMs: 0, retryMs: 60_000 },
  permissions: { missing: [], unused: [markup] },
  notes: [markup],
  durationMs: 1_000,
};

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-report-`);
});
afterEach(() => rmSync(directory, { recursive: true }));

it("tells a finding's story, and what was left out", () => {
  const { text, exitCode } = publishReports(failed, {});
  expect(exitCode).toBe(1);
  expect(text).toContain(`log     red ${markup}`);
  expect(text).toContain(`not set (expected: ${markup})`);
  expect(text).toContain("1 more plan: 1 conflict");
  expect(text).toContain("lenj check-operator 'my check.yaml' --replay crash-after:1");
  expect(text).toContain("Left out (over budget): 1 throttle.");
});

it.each([
  [{}, 1],
  [{ failOnMissingPermissions: false }, 0],
])("lists a missing permission, and with %j exits with %i", (options, exitCode) => {
  const result = { ...failed, findings: [], plans: [], permissions: { missing: ["create secrets"], unused: [] } };
  expect(publishReports(result, options)).toEqual({
    exitCode,
    text: expect.stringContaining("Missing RBAC permissions:\n  create secrets"),
  });
});

it("shortens a long log to its errors and the lines before writes", () => {
  const log = ["a", "b", "an error", "c", "d", "e", "deleting"].map((text) => ({ type: "log" as const, text }));
  const { text } = publishReports({ ...failed, findings: [{ ...finding, story: [...log, { type: "write", text: "delete" }] }] }, {});
  expect(text.replace(/\s+/g, " ")).toContain("Story ... log an error ... log deleting write delete Result");
});

it.each([
  ["example.com/settings", "Remove the finalizer"],
  ["kubernetes.io/pvc-protection", "before a deletion"],
])("has a remedy for an object that %s holds", (finalizer, remedy) => {
  const symptom = stuck("PersistentVolumeClaim/default/data", `example.com/first, ${finalizer}`);
  expect(publishReports({ ...failed, findings: [{ ...finding, symptoms: [symptom] }] }, {}).text).toContain(remedy);
});

it("is inconclusive if a plan could not be run", () => {
  const plans = [{ ...plan, outcome: "left-out" as const, isBroken: true, durationMs: 1 }];
  const file = `${directory}/junit.xml`;
  expect(publishReports({ ...failed, findings: [], plans }, { report: [file] }).text).toContain("INCONCLUSIVE: 0 findings");
  expect(readFileSync(file, "utf8")).toContain('tests="1" failures="0" errors="1" skipped="0"');
});

it.each(["html", "xml"])("keeps the user's text as text in %s", (extension) => {
  const file = `${directory}/report.${extension}`;
  publishReports(failed, { report: [file] });
  expect(readFileSync(file, "utf8")).toContain("&lt;img src=&quot;x&quot;&gt; &amp; `more`");
  expect(readFileSync(file, "utf8")).not.toMatch(/<img|[\x07\x1b]/);
});

it.each(["html", "xml", "json", "txt"])("overwrites only its own %s report", (extension) => {
  const file = `${directory}/report.${extension}`;
  publishReports(failed, { report: [file] });
  publishReports({ ...failed, file: "second.yaml" }, { report: [file] });
  expect(readFileSync(file, "utf8")).toContain("second.yaml");
  writeFileSync(file, "{}");
  expect(() => prepareReports({ report: [file] })).toThrow("is not a Lenj report");
  expect(() => publishReports(failed, { report: [file] })).toThrow("is not a Lenj report");
  expect(() => publishReports(failed, { baseline: file, updateBaseline: true })).toThrow("as a baseline");
  expect(readFileSync(file, "utf8")).toBe("{}");
});

it("fails only for findings that are not in the baseline", () => {
  const baseline = `${directory}/baseline.json`;
  expect(() => prepareReports({ baseline })).toThrow("Create it with --update-baseline");
  expect(() => prepareReports({ updateBaseline: true })).toThrow("needs --baseline");
  expect(() => prepareReports({ baseline, updateBaseline: true, report: [baseline] })).toThrow("also the baseline");
  publishReports(failed, { baseline, updateBaseline: true });
  expect(publishReports(failed, { baseline }).exitCode).toBe(0);
  const worse = publishReports({ ...failed, findings: [finding, { ...finding, fingerprint: "f2" }] }, { baseline });
  expect(worse).toEqual({ exitCode: 1, text: expect.stringContaining("FAILED: 1 new finding, 1 in the baseline") });
});

it("fails for a new symptom of a finding in the baseline, also in another of its plans", () => {
  const [baseline, page] = [`${directory}/baseline.json`, `${directory}/report.html`];
  publishReports(failed, { baseline, updateBaseline: true });
  const image = { oracle: "end-state" as const, subject: "Deployment/web", message: "web differs", fields: [{ path: "image" }] };
  const failures = [finding, { ...finding, plan: { ...plan, id: "conflict:2" }, symptoms: [...finding.symptoms, image] }];
  const worse = { ...failed, findings: groupFailures(failures) };
  const { text, exitCode } = publishReports(worse, { baseline, report: [page] });
  expect([exitCode, text]).toEqual([1, expect.stringContaining("has new symptoms: end-state Deployment/web image.")]);
  expect(text.replace(/\s+/g, " ")).toContain("Further With conflict:2: web differs [end-state] image");
  expect(readFileSync(page, "utf8")).toContain("web differs");
  publishReports(worse, { baseline, updateBaseline: true });
  expect([worse, failed].map((result) => publishReports(result, { baseline }).exitCode)).toEqual([0, 0]);
});

it("accepts a baseline that lists no symptoms, and says so", () => {
  const baseline = `${directory}/baseline.json`;
  writeFileSync(baseline, JSON.stringify({ kind: "OperatorCheckBaseline", findings: [{ fingerprint: "f1", plan: plan.id }] }));
  expect(publishReports(failed, { baseline })).toEqual({ exitCode: 0, text: expect.stringContaining("lists no symptoms") });
});

it.each([
  ["passed", 1],
  ["left-out", 0],
] as const)("removes a baseline entry only if its plan passed: %s", (outcome, exitCode) => {
  const baseline = `${directory}/baseline.json`;
  publishReports(failed, { baseline, updateBaseline: true });
  publishReports({ ...failed, findings: [], plans: [{ ...plan, outcome, durationMs: 1 }] }, { baseline, updateBaseline: true });
  expect(publishReports(failed, { baseline }).exitCode).toBe(exitCode);
});

it("points out a baseline entry whose plan is gone", () => {
  const baseline = `${directory}/baseline.json`;
  publishReports(failed, { baseline, updateBaseline: true });
  const plans = ["a", "b"].map((id) => ({ ...plan, id, outcome: "passed" as const, durationMs: 1 }));
  expect(publishReports({ ...failed, findings: [], plans }, { baseline }).text).toContain("f1 did not occur");
});
