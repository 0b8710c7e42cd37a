// The commands that a lab needs, and how each distribution installs them. Pure.

export const requiredCommands: readonly string[] = ["ip", "nft", "unshare", "nsenter", "mount", "pivot_root"];

interface Distribution {
  readonly install: readonly string[];
  /** By command, where they differ from Debian's. */
  readonly packages?: Readonly<Record<string, string>>;
}

const debianPackages: Readonly<Record<string, string>> = {
  ip: "iproute2",
  nft: "nftables",
  unshare: "util-linux",
  nsenter: "util-linux",
  pivot_root: "util-linux",
  newuidmap: "uidmap",
};
const elsewhere = { mount: "util-linux", conntrack: "conntrack-tools", newuidmap: "shadow" };

/** By ID or ID_LIKE in os-release(5). */
const distributions: Readonly<Record<string, Distribution>> = {
  debian: { install: ["apt-get update", "apt-get install -y --no-install-recommends"] },
  fedora: { install: ["dnf install -y"], packages: { ...elsewhere, ip: "iproute iproute-tc", newuidmap: "shadow-utils" } },
  suse: { install: ["zypper install -y"], packages: elsewhere },
  arch: { install: ["pacman -S --needed --noconfirm"], packages: elsewhere },
  alpine: { install: ["apk add"], packages: { ...elsewhere, newuidmap: "shadow-subids" } },
};

export interface Installer {
  /** The content of /etc/os-release. */
  readonly osRelease: string;
  readonly isRoot: boolean;
}

/** The shell command that installs `commands`. Undefined on an unknown distribution. */
export function installCommand({ osRelease, isRoot }: Installer, commands: readonly string[]): string | undefined {
  const ids = [...osRelease.matchAll(/^ID(?:_LIKE)?=(.*)$/gm)].flatMap(([, value = ""]) => value.match(/[\w-]+/g) ?? []);
  const [distribution] = ids.flatMap((id) => distributions[id === "ubuntu" ? "debian" : id] ?? []);
  if (distribution === undefined) return undefined;
  const packages = new Set(commands.map((command) => distribution.packages?.[command] ?? debianPackages[command] ?? command));
  return `${distribution.install.map((step) => (isRoot ? step : `sudo ${step}`)).join(" && ")} ${[...packages].join(" ")}`;
}
