// The audit log as a file, one event a line. A file that is full is set aside under its time.

import { appendFileSync, closeSync, mkdirSync, openSync, readdirSync, renameSync, statSync, unlinkSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import type { Clock, Logger } from "@lenj/base";
import { attempt } from "@lenj/base";
import type { AuditSink } from "../../audit/auditor.js";

export interface AuditLogOptions {
  /** "-" for standard output. */
  readonly path: string;
  /** Megabytes; 0: files never get full. */
  readonly sizeMax: number;
  /** Of files set aside; 0: all stay. */
  readonly backupsMax: number;
  readonly ageDaysMax: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface AuditLog extends AuditSink {
  close(): Promise<void>;
}

const dayMs = 86_400_000;
const megabyte = 1_048_576;

export function openAuditLog(options: AuditLogOptions): AuditLog {
  const { path, sizeMax, logger } = options;
  if (path === "-") return { write: (event) => void process.stdout.write(`${event}\n`), close: () => Promise.resolve() };
  mkdirSync(dirname(path), { recursive: true });
  const open = (): number => openSync(path, "a", 0o600);
  let file: number | undefined = open();
  let sizeBytes = sizeOf(path);
  const close = (): void => {
    if (file !== undefined) closeSync(file);
    file = undefined;
  };
  return {
    // Blocking, as upstream's default is: a client that has its response finds the event in the file.
    write: (event) => {
      const line = Buffer.from(`${event}\n`);
      try {
        if (sizeMax > 0 && sizeBytes > 0 && sizeBytes + line.length > sizeMax * megabyte) {
          close();
          setAside(options);
          sizeBytes = 0;
        }
        appendFileSync((file ??= open()), line);
        sizeBytes += line.length;
      } catch (error) {
        logger.error("Cannot write the audit log", { path, error });
      }
    },
    close: () => Promise.resolve(close()),
  };
}

function setAside({ path, backupsMax, ageDaysMax, clock, logger }: AuditLogOptions): void {
  const extension = extname(path);
  const stem = basename(path, extension);
  const time = new Date(clock.wallMs()).toISOString().replaceAll(":", "-").replace("Z", "");
  try {
    renameSync(path, join(dirname(path), `${stem}-${time}${extension}`));
    const backups = readdirSync(dirname(path))
      .filter((name) => name.startsWith(`${stem}-`) && name.endsWith(extension))
      .sort()
      .reverse();
    for (const [position, name] of backups.entries()) {
      const file = join(dirname(path), name);
      const isOld = ageDaysMax > 0 && clock.wallMs() - statSync(file).mtimeMs > ageDaysMax * dayMs;
      if ((backupsMax > 0 && position >= backupsMax) || isOld) unlinkSync(file);
    }
  } catch (error) {
    logger.error("Cannot rotate the audit log", { path, error });
  }
}

function sizeOf(path: string): number {
  return attempt(() => statSync(path).size) ?? 0;
}
