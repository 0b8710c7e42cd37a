// `lenj check-operator`: a campaign from its file to its reports.

import { type CampaignOptions, type Progress, runCampaign } from "@lenj/operator-check/drivers/campaign";
import { loadCheck } from "@lenj/operator-check/file/drivers/load-check";
import { prepareReports, publishReports, type ReportOptions } from "@lenj/operator-check/report/drivers/report-files";
import { onInterruption } from "./interruptions.js";

export interface CheckOptions extends ReportOptions, Pick<CampaignOptions, "jobs" | "faults" | "replay" | "lab"> {
  /** In milliseconds. */
  readonly budget?: number;
  readonly list?: boolean;
}

const barWidth = 20;
const clearLine = "\r\x1b[K";

/** A terminal gets a bar. A log gets a line for each tenth of the plans. */
function showProgress({ phase, done, total, findings }: Progress): void {
  if (total === 0) return;
  const text = `${done}/${total} ${phase}${findings === 0 ? "" : `, ${findings} ${findings === 1 ? "finding" : "findings"}`}`;
  const bar = "#".repeat(Math.floor((barWidth * done) / total)).padEnd(barWidth, "-");
  if (process.stderr.isTTY) process.stderr.write(`${clearLine}[${bar}] ${text}`);
  else if (done === total || done % Math.max(10, Math.ceil(total / 10)) === 0) process.stderr.write(`${text}\n`);
}

/** Resolves with the exit code. */
export async function checkOperator(file: string, options: CheckOptions): Promise<number> {
  prepareReports(options);
  const check = await loadCheck(file);
  if (options.failOnMissingPermissions && check.serviceAccount === undefined)
    throw new Error(
      `Cannot use --fail-on-missing-permissions: the setup of ${file} gives the operator no role, so it runs as an administrator.`,
    );
  const interrupted = new AbortController();
  onInterruption(() => interrupted.abort());
  const { budget: budgetMs, list: isDryRun } = options;
  const campaign = runCampaign(check, { ...options, budgetMs, isDryRun, onProgress: showProgress, signal: interrupted.signal });
  const result = await campaign.finally(() => process.stderr.isTTY && process.stderr.write(clearLine));
  if (isDryRun) {
    for (const { id, description } of result.plans) process.stdout.write(`${id}\t${description}\n`);
    return 0;
  }
  const { text, exitCode } = publishReports(result, options);
  process.stdout.write(`${text.trimEnd()}\n`);
  const broken = result.plans.find(({ isBroken }) => isBroken);
  if (exitCode === 2 && broken !== undefined) throw new Error(`The check is incomplete. For the plan ${broken.id}, ${broken.reason}`);
  return exitCode;
}
