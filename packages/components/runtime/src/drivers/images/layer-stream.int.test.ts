import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { gzipSync } from "node:zlib";
import { rawTar } from "../../testing/raw-tar.js";
import { LayerTree } from "./layer-apply.js";
import { applyLayer } from "./layer-stream.js";

const tar = rawTar([{ name: "f" }]);

it.each([
  ["a wrong diff ID", "sha256:other", [gzipSync(tar)], "wrong diff id"],
  ["the diff ID of its compressed bytes", "sha256:own", [gzipSync(tar)], "failed to extract"],
  ["a source that fails after the end of the archive", "sha256:own", [tar, Buffer.alloc(4_096), "wrong digest"], "wrong digest"],
])("refuses a layer with %s", async (_, diffID, chunks, message) => {
  async function* source(): AsyncGenerator<Buffer> {
    for (const chunk of chunks) {
      if (typeof chunk === "string") throw new Error(chunk);
      yield chunk;
    }
  }
  const root = mkdtempSync(`${tmpdir()}/lenj-layer-`);
  try {
    const tree = new LayerTree(root, { setsOwner: false, runFixups: async () => {} });
    await expect(applyLayer(tree, source(), { digest: "sha256:own", diffID })).rejects.toThrow(message);
  } finally {
    rmSync(root, { recursive: true });
  }
});
