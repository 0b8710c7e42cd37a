// `npm run test:kernel`: tests in an emulated machine with Debian's kernel, which has what the host may lack: cgroup v2 with all its
// controllers, swap and AppArmor. Arguments: a command to run there instead of the `*.kernel.test.ts` files.
//
// The machine sees this one's files but changes none, and has no network. Needs Debian or Ubuntu on x86-64 with qemu-system-x86,
// busybox-static and e2fsprogs; the kernel is downloaded by apt, not installed.
import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { setUp } from "./setup.mjs";
import { packageDirectories } from "./workspaces.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const unpacked = `${root}node_modules/.cache/lenj-kernel`;
/** What it takes to find the root; the rest is loaded when the kernel asks. */
const firstModules = ["virtio_pci", "virtio_blk", "9pnet_virtio", "9p", "overlay", "crc32c_generic", "ext4", "zram"];
const runMsMax = 60 * 60_000;
const output = (program, args, options) => execFileSync(program, args, { encoding: "utf8", ...options }).trim();
const quoted = (word) => `'${word.replaceAll("'", "'\\''")}'`;

for (const program of ["qemu-system-x86_64", "busybox", "mkfs.ext4", "apt-get"]) {
  if (spawnSync("sh", ["-c", `command -v ${program}`]).status === 0) continue;
  process.stderr.write(`${program} is missing: apt-get install qemu-system-x86 busybox-static e2fsprogs\n`);
  process.exit(2);
}
setUp();
if (!existsSync(unpacked)) unpackKernel();
const [release] = readdirSync(`${unpacked}/lib/modules`);
const jest = [process.execPath, "node_modules/jest/bin/jest.js", "--runInBand", "--ci"];
const packagesWithTests = packageDirectories().filter((directory) =>
  readdirSync(`${root}${directory}/src`, { recursive: true }).some((file) => file.endsWith(".kernel.test.ts")),
);
const folder = mkdtempSync(`${tmpdir()}/lenj-kernel-`);
try {
  writeFirstFiles(process.argv.length > 2 ? process.argv.slice(2) : jest);
  process.exitCode = runMachine();
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function unpackKernel() {
  const draft = `${unpacked}.draft`;
  rmSync(draft, { recursive: true, force: true });
  mkdirSync(draft, { recursive: true });
  const [, image] = /Depends: (linux-image-\S+)/.exec(output("apt-cache", ["depends", "linux-image-amd64"]));
  output("apt-get", ["-qq", "download", image, "apparmor"], { cwd: draft });
  for (const file of readdirSync(draft)) {
    output("dpkg-deb", ["--extract", file, "."], { cwd: draft });
    rmSync(`${draft}/${file}`);
  }
  output("busybox", ["depmod", "-b", draft, readdirSync(`${draft}/lib/modules`)[0]]);
  renameSync(draft, unpacked);
}

/** The archive that the kernel starts with. */
function writeFirstFiles(command) {
  const modules = `${unpacked}/lib/modules/${release}`;
  const needs = readFileSync(`${modules}/modules.dep`, "utf8").split("\n");
  const files = firstModules.flatMap((name) => needs.find((line) => basename(line.split(":")[0]) === `${name}.ko`).split(/:? +|:$/));
  for (const file of ["modules.dep", ...files.filter((name) => name !== "")])
    cpSync(`${modules}/${file}`, `${folder}/first/lib/modules/${release}/${file}`);
  cpSync(output("sh", ["-c", "command -v busybox"]), `${folder}/first/bin/busybox`, { dereference: true });
  const inside = `cd ${quoted(root)}; set -o pipefail; ${command.map(quoted).join(" ")} 2>&1 | cat; echo $? > /dev/ttyS1; echo o > /proc/sysrq-trigger; while :; do :; done`;
  const init = `#!/bin/busybox sh
set -e
/bin/busybox --install -s /bin
mkdir -p /dev /proc /host /changes /new
mount -t devtmpfs dev /dev; mount -t proc proc /proc
modprobe -a ${firstModules.join(" ")}
mount -t 9p -o trans=virtio,ro,cache=loose,msize=1048576 host /host
mount -t tmpfs changes /changes; mkdir /changes/upper /changes/work
mount -t overlay -o lowerdir=/host,upperdir=/changes/upper,workdir=/changes/work root /new
mkdir -p /new/lenj-tmp /new/usr/lib/modules /new/lenj-bin
mount -t ext4 /dev/vda /new/lenj-tmp; chmod 1777 /new/lenj-tmp
mount --bind ${quoted(`/new${unpacked}/lib/modules`)} /new/usr/lib/modules
cp /bin/busybox /new/lenj-bin/modprobe; echo /lenj-bin/modprobe > /proc/sys/kernel/modprobe
cp ${quoted(`/new${unpacked}/sbin/apparmor_parser`)} /new/lenj-bin/
mount -t sysfs sys /new/sys; mount -t cgroup2 cgroup2 /new/sys/fs/cgroup; mount -t securityfs security /new/sys/kernel/security
# Writes to zram are synchronous. With a slow disk, the OOM killer can act while pages are still on their way to swap.
echo 4G > /new/sys/block/zram0/disksize; mkswap /dev/zram0 > /dev/null; swapon /dev/zram0
mount -t tmpfs run /new/run; mount --move /dev /new/dev; mount --move /proc /new/proc
mkdir /new/dev/pts /new/dev/shm; mount -t devpts pts /new/dev/pts; mount -t tmpfs shm /new/dev/shm; ln -s /proc/self/fd /new/dev/fd
export PATH=${quoted(`${process.env.PATH}:/lenj-bin`)} TMPDIR=/lenj-tmp HOME=/root
export LENJ_EGRESS=off LENJ_TEST_BUILT=1 LENJ_TEST_KERNEL=${quoted(packagesWithTests.join(" "))}
exec /bin/switch_root /new /bin/bash -c ${quoted(`ip link set lo up; ${inside}`)}
`;
  writeFileSync(`${folder}/first/init`, init, { mode: 0o755 });
  output("sh", ["-c", "find . | busybox cpio -o -H newc > ../first.cpio"], { cwd: `${folder}/first`, stdio: "pipe" });
}

/** Returns the command's exit code. */
function runMachine() {
  writeFileSync(`${folder}/disk`, "");
  truncateSync(`${folder}/disk`, 8 * 2 ** 30);
  output("mkfs.ext4", ["-q", `${folder}/disk`]);
  spawnSync(
    "qemu-system-x86_64",
    [
      // Some virtual machines have the device without the processor's part, and a common kernel does not start there.
      ...(existsSync("/dev/kvm") && /\b(vmx|svm)\b/.test(readFileSync("/proc/cpuinfo", "utf8")) ? ["-accel", "kvm"] : []),
      ...["-accel", "tcg", "-smp", "2", "-m", "4G", "-nodefaults", "-display", "none", "-no-reboot", "-nic", "none"],
      ...["-serial", "stdio", "-serial", `file:${folder}/code`],
      ...["-kernel", `${unpacked}/boot/vmlinuz-${release}`, "-initrd", `${folder}/first.cpio`],
      ...["-append", "console=ttyS0 loglevel=1 panic=-1 mitigations=off"],
      ...["-virtfs", "local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap"],
      ...["-drive", `file=${folder}/disk,format=raw,if=virtio,cache=unsafe`],
    ],
    { stdio: "inherit", timeout: runMsMax },
  );
  const code = existsSync(`${folder}/code`) ? Number.parseInt(readFileSync(`${folder}/code`, "utf8"), 10) : Number.NaN;
  if (Number.isNaN(code)) process.stderr.write("The machine ended before its command did\n");
  return Number.isNaN(code) ? 1 : code;
}
