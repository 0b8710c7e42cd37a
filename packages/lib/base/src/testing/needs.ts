// What tests need from the host. A test whose needs are not met is skipped, and `npm test` reports why.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { availableParallelism, networkInterfaces } from "node:os";
import { findProgram } from "../drivers/programs.js";

export interface Requirement {
  /** Completes "needs ...". */
  readonly what: string;
  readonly isMet: () => boolean;
  /** What `npm run test:full` installs to meet it. */
  readonly debianPackages?: readonly string[];
}

function programs(names: string, ...debianPackages: string[]): Requirement {
  const isInstalled = (name: string): boolean => (name.startsWith("/") ? existsSync(name) : findProgram(name) !== undefined);
  return { what: names.replaceAll(" ", " and "), isMet: () => names.split(" ").every(isInstalled), debianPackages };
}

const succeeds = (program: string, ...args: string[]): boolean => spawnSync(program, args, { stdio: "ignore" }).status === 0;
const isRoot = (): boolean => process.getuid?.() === 0;
const canUnshare = (...first: string[]): boolean =>
  succeeds("unshare", ...(isRoot() ? [] : ["--map-root-user"]), ...first, "--net", "--mount", "--pid", "--fork", "--mount-proc", "true");

const requirements = () =>
  ({
    /** Root in an unprivileged container does not count. */
    root: { what: "root with CAP_SYS_ADMIN", isMet: () => isRoot() && canUnshare() },
    /** As root, or in a user namespace. */
    namespaces: { what: "network, mount and PID namespaces", isMet: () => canUnshare() },
    userNamespaces: { what: "user namespaces", isMet: () => canUnshare("--map-root-user") },
    cgroup2: { what: "a writable cgroup v2 mount", isMet: () => / cgroup2 rw/.test(readFileSync("/proc/self/mounts", "utf8")) },
    loopDevices: { ...programs("/dev/loop-control losetup mkfs.ext4", "mount", "e2fsprogs"), what: "loop devices and mkfs.ext4" },
    fuse: { what: "access to /dev/fuse", isMet: () => succeeds("sh", "-c", "test -c /dev/fuse && : <> /dev/fuse") },
    tun: programs("/dev/net/tun"),
    ipv6: { what: "IPv6", isMet: () => Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === "::1")) },
    linuxX64: { what: "Linux on x86-64", isMet: () => process.platform === "linux" && process.arch === "x64" },
    twoCPUs: { what: "two CPUs", isMet: () => availableParallelism() > 1 },
    /** For tests that run `npm install`, `pip install`, `go build` or Maven, which also write to caches in the home directory. */
    downloads: { what: "package downloads (full suite only)", isMet: () => process.env["LENJ_TEST_OFFLINE"] !== "1" },

    busybox: programs("busybox", "busybox-static"),
    chromium: {
      ...programs("chromium", "chromium"),
      isMet: () => ["chromium", "chromium-browser", "google-chrome"].some((name) => findProgram(name) !== undefined),
    },
    cni: programs("/usr/lib/cni/bridge", "containernetworking-plugins"),
    /** scripts/test/compose.mjs provides it. Version 1 has no `ls`. */
    compose: { what: "docker-compose 2 or newer, or micromamba to install it", isMet: () => succeeds("docker-compose", "ls", "--help") },
    conntrack: programs("conntrack", "conntrack"),
    containerd: programs("containerd runc /usr/lib/cni/bridge", "containerd", "runc", "containernetworking-plugins"),
    curl: programs("curl", "curl"),
    docker: programs("dockerd", "docker.io"),
    dockerRegistry: programs("docker-registry", "docker-registry"),
    etcd: programs("etcd", "etcd-server"),
    etcdctl: programs("etcdctl", "etcd-client"),
    firefox: programs("firefox-esr", "firefox-esr"),
    gcc: programs("gcc /usr/include/pthread.h", "gcc", "libc6-dev"),
    git: programs("git", "git"),
    go: programs("go", "golang-go"),
    h2load: programs("h2load nghttp", "nghttp2-client"),
    ip: programs("ip", "iproute2"),
    iptables: programs("iptables-legacy iptables-nft", "iptables"),
    java: { ...programs("java mvn"), what: "Java 25 and Maven 3.10" },
    kubectl: programs("kubectl"),
    llvm: programs("llvm-mc llvm-objcopy", "llvm"),
    mariadb: programs("/usr/sbin/mariadbd mariadb-install-db", "mariadb-server"),
    microsocks: programs("microsocks", "microsocks"),
    nats: programs("/usr/sbin/nats-server", "nats-server"),
    nft: programs("nft", "nftables"),
    nginx: programs("/usr/sbin/nginx", "nginx"),
    openssl: programs("openssl", "openssl"),
    procps: programs("ps pgrep", "procps"),
    postgres: programs("pg_ctlcluster", "postgresql"),
    prometheus: programs("prometheus", "prometheus"),
    python: { what: "python3 with venv", isMet: () => succeeds("python3", "-c", "import ensurepip"), debianPackages: ["python3-venv"] },
    qemuUser: programs("qemu-aarch64", "qemu-user"),
    redis: programs("redis-server redis-cli", "redis-server"),
    script: programs("script", "bsdutils"),
    skopeo: programs("skopeo", "skopeo"),
    slirp4netns: programs("slirp4netns", "slirp4netns"),
    strace: programs("strace", "strace"),
    systemd: programs("/lib/systemd/systemd dbus-daemon", "systemd", "dbus"),
    uidmap: programs("newuidmap newgidmap", "uidmap"),
    zstd: programs("zstd", "zstd"),
  }) satisfies Record<string, Requirement>;

/** A name from the table above, or a requirement that only one test has. */
export type Need = keyof ReturnType<typeof requirements> | Requirement;

/** What `lenj up` needs. A test that does not work in a rootless lab adds "root". */
export const labNeeds: readonly Need[] = ["namespaces", "ip", "nft"];

const checked = new Map<Need, Requirement | undefined>();

/** The requirements among `needs` (default: the whole table) that this host does not meet. Each is checked once per process. */
export function unmetNeeds(needs = Object.keys(requirements()) as readonly Need[]): Requirement[] {
  return needs.flatMap((need) => {
    if (!checked.has(need)) {
      const requirement: Requirement = typeof need === "string" ? requirements()[need] : need;
      checked.set(need, requirement.isMet() ? undefined : requirement);
    }
    return checked.get(need) ?? [];
  });
}

/** The reason travels in the name, where every reporter shows it and scripts/test.mjs reads it. */
function skippedName(needs: readonly Need[], name: string): string | undefined {
  const { LENJ_TEST_CA_CERTS: certificates } = process.env;
  // The worker keeps them from other files, because each Node.js parses them at its start.
  if (needs.includes("downloads") && certificates !== undefined) process.env["NODE_EXTRA_CA_CERTS"] = certificates;
  const unmet = unmetNeeds(needs).map(({ what }) => what);
  return unmet.length === 0 ? undefined : `${name} [needs ${unmet.join(", ")}]`;
}

/** `describe`, skipped unless all `needs` are met. Jest runs `body` in either case, so only hooks and tests may use what is needed. */
export function describeNeeding(needs: readonly Need[], name: string, body: () => void): void {
  const skipped = skippedName(needs, name);
  (skipped === undefined ? describe : describe.skip)(skipped ?? name, body);
}

/** `it`, skipped unless all `needs` are met. */
export function itNeeding(needs: readonly Need[], name: string, body: () => unknown, timeoutMs?: number): void {
  const skipped = skippedName(needs, name);
  (skipped === undefined ? it : it.skip)(skipped ?? name, async () => void (await body()), timeoutMs);
}
