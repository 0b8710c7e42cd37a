import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { serveCRI } from "./server.js";

it("does not replace a file that is not a socket", async () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-cri-`);
  try {
    writeFileSync(`${directory}/notes`, "mine");
    await expect(serveCRI(`${directory}/notes`, {} as never, {} as never)).rejects.toThrow("the file exists and is not a socket");
    expect(readFileSync(`${directory}/notes`, "utf8")).toBe("mine");
  } finally {
    rmSync(directory, { recursive: true });
  }
});
