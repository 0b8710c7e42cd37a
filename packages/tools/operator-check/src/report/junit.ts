// A report as JUnit XML: one test case for each finding, and one for each plan that belongs to no finding. Pure.
import { escapeXML } from "@lenj/experiments/report/report";
import { describeCoverage, type Report } from "./report.js";
import { formatFinding } from "./text.js";

export const junitStart = `<?xml version="1.0" encoding="UTF-8"?>\n<testsuite name="lenj check-operator" `;

export function formatJUnit(report: Report): string {
  const element = (tag: string, message: string): string => `<${tag} message="${escapeXML(message)}"/>`;
  const cases = [
    ...report.findings.map((finding) => ({
      id: `${finding.plan.id} (${finding.fingerprint})`,
      durationMs: report.plans.find(({ id }) => id === finding.plan.id)?.durationMs ?? 0,
      body: finding.known
        ? element("skipped", `In the baseline: ${finding.title}`)
        : `<failure type="${finding.symptoms[0]?.oracle}" message="${escapeXML(finding.title)}">${escapeXML(formatFinding(report, finding))}</failure>`,
    })),
    ...(report.lacksPermissions
      ? [
          {
            id: "permissions",
            durationMs: 0,
            body: element("failure", `Missing RBAC permissions: ${report.permissions?.missing.join(", ")}`),
          },
        ]
      : []),
    ...report.plans
      .filter(({ outcome }) => outcome !== "failed")
      .map(({ id, durationMs, outcome, reason, isBroken }) => ({
        id,
        durationMs,
        body: outcome === "passed" ? "" : element(isBroken || outcome === "undecided" ? "error" : "skipped", reason ?? outcome),
      })),
  ];
  const count = (tag: string): number => cases.filter(({ body }) => body.startsWith(`<${tag}`)).length;
  const seconds = (durationMs: number): string => (durationMs / 1_000).toFixed(3);
  return [
    `${junitStart}tests="${cases.length}" failures="${count("failure")}" errors="${count("error")}" skipped="${count("skipped")}" time="${seconds(report.durationMs)}">`,
    ...cases.map(
      ({ id, durationMs, body }) =>
        `  <testcase classname="${escapeXML(report.file)}" name="${escapeXML(id)}" time="${seconds(durationMs)}">${body}</testcase>`,
    ),
    `  <system-out>${escapeXML(describeCoverage(report).join("\n"))}</system-out>`,
    "</testsuite>\n",
  ].join("\n");
}
