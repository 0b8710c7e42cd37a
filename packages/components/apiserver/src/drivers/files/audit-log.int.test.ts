import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { openAuditLog } from "./audit-log.js";

const folder = mkdtempSync(join(tmpdir(), "lenj-audit-"));
afterAll(() => rmSync(folder, { recursive: true }));

describe("the audit log's files", () => {
  it("are set aside when they are full, and only so many are kept", async () => {
    const clock = new ManualClock();
    const path = join(folder, "audit.log");
    const log = openAuditLog({ path, sizeMax: 1, backupsMax: 2, ageDaysMax: 0, clock, logger: silentLogger });
    for (let number = 0; number < 8; number += 1) {
      log.write(JSON.stringify({ number, filler: "x".repeat(600_000) }));
      clock.advance(1_000);
    }
    const files = readdirSync(folder).sort();
    expect(files).toHaveLength(3);
    expect(files.at(-1)).toBe("audit.log");
    const numbers = files.map((file) => (JSON.parse(readFileSync(join(folder, file), "utf8")) as { number: number }).number);
    expect(numbers).toEqual([5, 6, 7]);
    await log.close();
  });
});
