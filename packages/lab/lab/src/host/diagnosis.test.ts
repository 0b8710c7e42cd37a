import { diagnose, type HostFacts, isBlocking, summarize } from "./diagnosis.js";

const desktop: HostFacts = {
  platform: "linux",
  isRoot: false,
  osRelease: "ID=ubuntu\nID_LIKE=debian\n",
  missingCommands: [],
  errors: {},
  neededSysctls: [],
  controllers: ["cpu", "memory", "pids"],
  hasCgroup2: true,
  hasSystemd: true,
  isWSL: false,
};

it("says nothing about a host that has everything", () => expect(summarize(diagnose(desktop))).toEqual([]));

it.each<[Partial<HostFacts>, isFatal: boolean, lacks: string, fix: string]>([
  [{ platform: "darwin" }, true, "macOS", "lenj up --backend compose"],
  [{ missingCommands: ["nft", "newuidmap"] }, true, "(nft not found)", "sudo apt-get install -y --no-install-recommends nftables uidmap"],
  [
    { missingCommands: ["ip"], osRelease: 'ID="rocky"\nID_LIKE="rhel centos fedora"', isRoot: true },
    true,
    "ip",
    ": dnf install -y iproute ",
  ],
  [{ missingCommands: ["nft"], osRelease: "ID=nixos" }, true, "nft", "Fix: install nft"],
  [{ errors: { subordinateIDs: "none" }, freeIDRange: "1-9" }, false, "nginx", "sudo usermod --add-subuids 1-9 --add-subgids 1-9"],
  [{ controllers: ["memory", "pids"] }, false, "(no CPU limits)", "Delegate=cpu"],
  [{ controllers: [], isWSL: true, hasSystemd: false, errors: { bridgeFamily: "no" } }, false, "and the nftables bridge", "/etc/wsl.conf"],
])("names the gap and its fix for %j", (facts, isFatal, lacks, fix) => {
  const checks = diagnose({ ...desktop, ...facts });
  expect(checks.some(isBlocking)).toBe(isFatal);
  expect(summarize(checks)).toEqual([expect.stringContaining(lacks), expect.stringContaining(fix)]);
});
