// An ext4 file system in a file, whose power can be cut. Needs root.
//
// P1. It is mounted only in a mount namespace of its own, which ends with this process.
// P2. The cut disables a whole file system, so the script proves on the same descriptor that it is this disk.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, realpathSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { directoryForLab, eventually, run, stop } from "./lab.js";

/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, as xfstests' crash tests use it. Arguments: mount point, backing file. */
const cutScript = `
import fcntl, os, struct, sys
fd = os.open(sys.argv[1], os.O_RDONLY | os.O_DIRECTORY)
device = os.fstat(fd).st_dev
if os.major(device) != 7: sys.exit("not a loop device")
backing = open(f"/sys/dev/block/7:{os.minor(device)}/loop/backing_file").read().rstrip("\\n")
if not os.path.samefile(backing, sys.argv[2]): sys.exit("another loop device: " + backing)
fcntl.ioctl(fd, 0x8004587D, struct.pack("I", 2))
`;

export class PowerCutDisk {
  /** A temporary directory that is not on the disk. */
  readonly outside = realpathSync(directoryForLab("power-cut"));
  /** The mount point, for commands that run with `prefix`. */
  readonly path = `${this.outside}/mount`;
  readonly #file = `${this.outside}/disk`;
  readonly #holder: ChildProcess = spawn("unshare", ["--mount", "--propagation=private", "sh", "-c", "echo; read -r end"]);
  readonly prefix = ["nsenter", `--target=${this.#holder.pid}`, "--mount", `--wd=${this.outside}`, "--"];
  /** The mount point, for this process. */
  readonly view = `/proc/${this.#holder.pid}/root${this.path}`;

  static async create(sizeBytes: number): Promise<PowerCutDisk> {
    const disk = new PowerCutDisk();
    await once(disk.#holder.stdout as NodeJS.ReadableStream, "data");
    mkdirSync(disk.path);
    writeFileSync(disk.#file, "");
    truncateSync(disk.#file, sizeBytes);
    await disk.must("mkfs.ext4", "-q", "-L", "lenj-test", disk.#file);
    await disk.#mount();
    await disk.must("chmod", "777", disk.path);
    await disk.must("sync", disk.path);
    return disk;
  }

  /** Runs a command that sees the disk. */
  async must(...command: string[]): Promise<string> {
    const { code, stdout, stderr } = await run("nsenter", [...this.prefix.slice(1), ...command]);
    if (code !== 0) throw new Error(`${command.join(" ")} failed: ${stdout}${stderr}`);
    return stdout;
  }

  /** Drops everything that is not on the disk yet, and mounts it again. `killUsers` ends the processes that use it. */
  async cut(killUsers: () => void): Promise<void> {
    await this.must("python3", "-c", cutScript, this.path, this.#file);
    killUsers();
    await eventually("the disk to be unused", () => this.must("umount", this.path).then(() => true), 60_000);
    await eventually("its loop device to go", () => execFileSync("losetup", ["-j", this.#file]).length === 0, 60_000);
    await this.#mount();
  }

  async close(): Promise<void> {
    await stop(this.#holder);
    rmSync(this.outside, { recursive: true, force: true });
  }

  /** By default, ext4 writes a file early when it replaces another, and commits its journal every five seconds. Both would hide missing syncs. */
  async #mount(): Promise<void> {
    await this.must("mount", "-o", "loop,noauto_da_alloc,commit=600", this.#file, this.path);
  }
}
