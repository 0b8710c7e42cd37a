// Loop devices are the machine's, whoever attached them: those of a lab's storage drivers outlive its namespaces, and keep their files.
import { stat } from "node:fs/promises";
import { tryRun } from "../../../../host/drivers/run.js";

/** Detaches those whose file lies in `folder`. Files are known by their inode: the kernel has their paths as a pod saw them. */
export async function detachLoopDevices(folder: string): Promise<void> {
  const listed = await tryRun("losetup", ["--list", "--raw", "--noheadings", "--output", "NAME,AUTOCLEAR,BACK-INO,BACK-MAJ:MIN"]);
  const { dev } = (await stat(folder).catch(() => undefined)) ?? {};
  if (dev === undefined) return;
  const disk = `${(dev >>> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 12) & 0xfff00)}`;
  for (const line of listed.stdout.replaceAll("\\x20", "").split("\n")) {
    const [device = "", goesByItself, inode = "", itsDisk] = line.trim().split(/ +/);
    if (goesByItself !== "0" || itsDisk !== disk) continue;
    const found = await tryRun("find", [`${folder}/`, "-xdev", "-inum", inode, "-print", "-quit"]);
    if (found.stdout !== "") await tryRun("losetup", ["--detach", device]);
  }
}
