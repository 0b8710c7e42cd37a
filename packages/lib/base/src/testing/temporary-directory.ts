import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";

const created: string[] = [];

/** Creates the empty directory `$TMPDIR/lenj-NAME-XXXXXX`. It is removed after the test file's last hook, or when the process exits. */
export function temporaryDirectory(name = "test"): string {
  if (created.length === 0) for (const event of ["testFileEnd", "exit"]) process.once(event, removeAll);
  const directory = mkdtempSync(`${tmpdir()}/lenj-${name}-`);
  created.push(directory);
  return directory;
}

/** "testFileEnd" comes from scripts/jest-native/worker.mjs. */
function removeAll(): void {
  for (const event of ["testFileEnd", "exit"]) process.off(event, removeAll);
  for (const directory of created.splice(0)) rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
