// The reports of a run that never began: its file was refused, or its set-up failed. They replace the verdict of an earlier run. Pure.
import { escapeXML } from "./report.js";

export interface SetupError {
  readonly name: string;
  readonly startedAt: string;
  readonly message: string;
}

export function formatErrorJSON({ name, startedAt, message }: SetupError): string {
  const report = {
    name,
    seed: null,
    startedAt,
    durationMs: 0,
    result: "ERROR",
    passed: false,
    error: message,
    violations: [],
    timeline: [],
  };
  return `${JSON.stringify(report, null, 2)}\n`;
}

export const formatErrorJUnit = ({ name, startedAt, message }: SetupError): string => `<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="${escapeXML(name)}" tests="1" failures="0" errors="1" time="0" timestamp="${startedAt}">
  <testcase classname="lenj.experiment" name="${escapeXML(name)}" time="0">
    <error type="ERROR" message="${escapeXML(message)}"/>
  </testcase>
</testsuite>
`;

export const formatErrorPage = ({ name, message }: SetupError, style: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>${escapeXML(name)}: error</title>
<style>
${style}</style>
<h1><span class="failed">ERROR</span> ${escapeXML(name)}</h1>
<pre>${escapeXML(message)}</pre>
</html>
`;

export const formatErrorText = ({ name, message }: SetupError): string => `\nfaults injected: 0\n\n${message}\n\nERROR: ${name}\n`;
