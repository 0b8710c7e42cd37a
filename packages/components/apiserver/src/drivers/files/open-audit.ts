// The audit log and the audit webhook as the server's flags describe them.
import type { ComponentContext } from "@lenj/component-base";
import { type Auditor, type AuditSink, createAuditor } from "../../audit/auditor.js";
import { AuditBatches } from "../../audit/batches.js";
import { type AuditPolicy, parseAuditPolicy } from "../../audit/policy.js";
import type { APIServerOptions } from "../../options.js";
import { WebhookClient } from "../outbound/webhook-client.js";
import { readTarget } from "../outbound/webhook-target.js";
import { openAuditLog } from "./audit-log.js";
import type { Egress } from "./open-egress.js";
import { readTextFile } from "./text-file.js";

interface OpenSink extends AuditSink {
  close(): Promise<void>;
}

const callMsMax = 30_000;

/** Undefined: nothing is written down. */
export async function openAudit(
  options: APIServerOptions,
  egress: Egress,
  context: Pick<ComponentContext, "clock" | "logger">,
): Promise<{ readonly auditor: Auditor; close(): Promise<void> } | undefined> {
  const file = options.auditPolicyFile;
  const text = readTextFile(file);
  if (text === undefined) return undefined;
  let policy: AuditPolicy;
  try {
    policy = parseAuditPolicy(text);
  } catch (cause) {
    throw new Error(`Cannot use ${file}: ${(cause as Error).message}`, { cause });
  }
  const sinks: OpenSink[] = [];
  if (options.auditWebhookConfigFile !== "") sinks.push(await openWebhook(options, egress, context));
  if (options.auditLogPath !== "")
    sinks.push(
      openAuditLog({
        path: options.auditLogPath,
        sizeMax: options.auditLogMaxsize,
        backupsMax: options.auditLogMaxbackup,
        ageDaysMax: options.auditLogMaxage,
        ...context,
      }),
    );
  if (sinks.length === 0) return undefined;
  const sink: AuditSink = {
    write: (event) => {
      for (const each of sinks) each.write(event);
    },
  };
  return {
    auditor: createAuditor({ policy, sink, clock: context.clock }),
    close: async () => {
      await Promise.all(sinks.map((each) => each.close()));
    },
  };
}

async function openWebhook(
  options: APIServerOptions,
  egress: Egress,
  context: Pick<ComponentContext, "clock" | "logger">,
): Promise<OpenSink> {
  const target = await readTarget(options.auditWebhookConfigFile);
  const client = new WebhookClient(undefined, egress);
  const batches = new AuditBatches({
    eventsMax: options.auditWebhookBatchBufferSize,
    batchEventsMax: options.auditWebhookBatchMaxSize,
    waitMsMax: options.auditWebhookBatchMaxWait,
    perSecond: options.auditWebhookBatchThrottleQps,
    burst: options.auditWebhookBatchThrottleBurst,
    retryAfterMs: options.auditWebhookInitialBackoff,
    send: async (list, signal) => void (await client.call(target, list, { timeoutMs: callMsMax, signal })),
    ...context,
  });
  return {
    write: (event) => batches.write(event),
    close: async () => {
      await batches.close();
      client.close();
    },
  };
}
