// The audit log as a file, one event a line. A file that is full is set aside under its time.

import { createWriteStream, mkdirSync, openSync, readdirSync, renameSync, statSync, unlinkSync, type WriteStream } from "node:fs";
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
  const open = (): WriteStream =>
    // Opened at once: what is set aside must not be opened under its old name later.
    createWriteStream(path, { fd: openSync(path, "a", 0o600) }).on("error", (error) =>
      logger.error("Cannot write the audit log", { path, error }),
    );
  let stream = open();
  let sizeBytes = sizeOf(path);
  // Resolves when every stream ended so far has written what it held.
  let written = Promise.resolve();
  const end = (): Promise<void> => (written = Promise.all([written, new Promise((resolve) => stream.end(resolve))]).then(() => {}));
  return {
    write: (event) => {
      const line = Buffer.from(`${event}\n`);
      if (sizeMax > 0 && sizeBytes > 0 && sizeBytes + line.length > sizeMax * megabyte) {
        // What the old stream still holds goes to the file that it has open, whatever that is called now.
        void end();
        setAside(options);
        stream = open();
        sizeBytes = 0;
      }
      sizeBytes += line.length;
      stream.write(line);
    },
    close: end,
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
