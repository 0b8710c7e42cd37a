import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { type CSISource, persistentSource } from "../core/csi/source.js";
import { openCSIDisk } from "./csi-disk.js";

it.each(["Filesystem", "Block"] as const)("tells a later kubelet of a staged %s volume until it is forgotten", async (volumeMode) => {
  const root = mkdtempSync(`${tmpdir()}/lenj-csi-disk-`);
  const spec = { volumeMode, csi: { driver: "disk", volumeHandle: "v1" } };
  const source = persistentSource({ metadata: { name: "pv" }, spec }, false) as CSISource;
  try {
    await openCSIDisk(root, "n1").prepareStaging(source);
    const later = openCSIDisk(root, "n1");
    const found = await later.staged();
    expect(found).toMatchObject([{ driver: "disk", volumeHandle: "v1", isBlock: volumeMode === "Block" }]);
    expect(found.map(later.stagingPath)).toEqual([later.stagingPath(source)]);
    for (const volume of found) await later.forgetStaged(volume);
    expect(await later.staged()).toEqual([]);
  } finally {
    rmSync(root, { recursive: true });
  }
});
