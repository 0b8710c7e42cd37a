// A containerd of its own for a test's node: configuration, images and network, all under one directory, nothing pulled from outside.
import { type ChildProcess, execFile } from "node:child_process";
import { chmodSync, copyFileSync, existsSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { findProgram } from "@lenj/base/programs";
import { eventually, spawnLogged, writeContainerdFiles, writeImageArchive } from "@lenj/base/testing";

import { runsSystemd } from "../cgroups/drivers/systemd.js";

const run = promisify(execFile);

export interface ContainerdNode {
  readonly endpoint: string;
  readonly process: ChildProcess;
}

/** Starts containerd below `directory` and imports the test images. Needs to run inside a node sandbox. */
export async function startContainerd(directory: string, sandboxImage = "lenj.local/pause:1"): Promise<ContainerdNode> {
  const socket = join(directory, "containerd.sock");
  const places = { directory, stateDirectory: "/run/containerd-state", socket };
  const network = { subnet: "10.244.77.0/24", hasHostPorts: true };
  const config = writeContainerdFiles({ ...places, ...network, sandboxImage, snapshotter: "overlayfs", usesSystemd: runsSystemd() });
  const process = spawnLogged(join(directory, "containerd.log"), ["containerd", "--config", config]);
  await eventually("containerd's socket", () => existsSync(socket));
  const archive = await writeImages(mkdtempSync(join(directory, "images-")));
  await run("ctr", ["--address", socket, "--namespace", "k8s.io", "images", "import", archive]);
  return { endpoint: `unix://${socket}`, process };
}

/** Names of the images in the archive. */
export const testImage = "lenj.local/busybox:1";

/** Busybox with its applets, and a pause that sleeps. */
async function writeImages(directory: string): Promise<string> {
  const rootfs = `${directory}/rootfs`;
  for (const name of ["bin", "etc", "tmp", "dev", "proc", "sys", "data"]) mkdirSync(`${rootfs}/${name}`, { recursive: true });
  chmodSync(`${rootfs}/tmp`, 0o1777);
  copyFileSync(findProgram("busybox") ?? "/bin/busybox", `${rootfs}/bin/busybox`);
  const applets = (await run("busybox", ["--list"])).stdout.split("\n").filter((name) => name !== "" && name !== "busybox");
  for (const applet of applets) symlinkSync("busybox", `${rootfs}/bin/${applet}`);
  writeFileSync(`${rootfs}/etc/passwd`, "root:x:0:0:root:/:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n");
  return writeImageArchive(directory, { "lenj.local/pause:1": ["/bin/busybox", "sleep", "1000000"], [testImage]: ["/bin/sh"] });
}
