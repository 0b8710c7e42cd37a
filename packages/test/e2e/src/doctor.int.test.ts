// The host check on hosts that lack something. Each test removes the feature in a private mount namespace.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { findProgram } from "@lenj/base/programs";
import { describeNeeding, itNeeding, labNeeds, temporaryDirectory } from "@lenj/base/testing";
import { lenjProgram, type Outcome, run } from "./lab.js";
import { Reader } from "./reader.js";

describeNeeding(["root", "userNamespaces", "script", ...labNeeds], "the host check", () => {
  let directory: string;
  const lenj = `${process.execPath} ${lenjProgram}`;
  const inPrivateMounts = (script: string, input = ""): Promise<Outcome> =>
    run("unshare", ["--mount", "--propagation", "private", "sh", "-ec", script], {
      input,
      cwd: directory,
      env: { PATH: `${directory}:${process.env["PATH"]}`, HOME: directory, DOCKER_HOST: `unix://${directory}/none` },
    });

  beforeEach(() => {
    directory = temporaryDirectory("doctor");
  });

  it("finds that this host can run containers", async () => {
    const reader = new Reader();
    await reader.type("export DOCKER_HOST=unix://$PWD/none");
    try {
      expect(await reader.type("lenj doctor")).toContain("Usable backends: namespaces, process");
    } finally {
      await reader.close();
    }
  }, 120_000);

  it("names Ubuntu's AppArmor setting when a user namespace cannot mount", async () => {
    // With a part of /proc covered, the kernel refuses to mount another one in a user namespace.
    const { code, stdout } = await inPrivateMounts(`
      mount -t tmpfs lenj-test /proc/sys/kernel; echo 1 > /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      chmod 755 .; setpriv --reuid 65534 --regid 65534 --clear-groups ${lenj} doctor`);
    expect(stdout).toMatch(/^missing +user namespaces: .*\n.*\n +Fix: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0$/m);
    expect(code).toBe(1);
  }, 120_000);

  it("notices a state directory on overlayfs", async () => {
    const overlay = "mkdir a b c; mount -t overlay -o lowerdir=a:b lenj-test c";
    expect((await inPrivateMounts(`${overlay}; ${lenj} --state c/lab doctor`)).stdout).toContain("the state directory is on overlayfs");
  }, 120_000);

  const asNobody = `setpriv --reuid 65534 --regid 65534 --clear-groups ${lenj} doctor`;

  it.each(["nft", "nsenter", "slirp4netns"])(
    "finds a %s that exists but does not run",
    async (name) => {
      writeFileSync(`${directory}/${name}`, "#!/bin/sh\necho a library is missing >&2; exit 127\n", { mode: 0o755 });
      expect((await inPrivateMounts(`${lenj} doctor`)).stdout).toContain(`${name} does not run: a library is missing`);
    },
    120_000,
  );

  itNeeding(
    ["uidmap"],
    "says which user IDs and ports an ordinary user has, and how to get more",
    async () => {
      const withIDs = async (count: number): Promise<string> => {
        const etc = `mkdir -p etc; echo 65534:200000:${count} | tee etc/subuid > etc/subgid; mount -t overlay -o lowerdir=etc:/etc lenj-test /etc`;
        return (await inPrivateMounts(`${etc}; chmod 755 .; unshare --net ${asNobody}`)).stdout;
      };
      expect(await withIDs(1_000)).toMatch(/^missing +subordinate IDs: only user IDs 0 to 1000 .*\n.*\n.*--add-subuids 201000-266535 /m);
      const usual = await withIDs(65_536);
      expect(usual).toMatch(/^limited +high user IDs: only user IDs 0 to 65536 .*\n.*\n.*--add-subuids 1000000000-2099999999 /m);
      expect(usual).toMatch(/^limited +ports 80 and 443: .*\n.*\n.*ip_unprivileged_port_start=80$/m);
      expect(await withIDs(1_100_000_000)).toMatch(/^ok +high user IDs$/m);
    },
    120_000,
  );

  it.each([
    ["{}", 0o600, /^missing +Docker's registry credentials: cannot read .*EACCES.*\n.*\n.*chown/m],
    ["{ secret", 0o644, /^missing +Docker's registry credentials: cannot read \S+ it is not a JSON object \[host-docker-credentials\]$/m],
    ['{"credsStore":"absent"}', 0o644, /names docker-credential-absent, which does not run/],
    ["", 0o644, /^ok +Docker's registry credentials$/m],
  ])(
    "checks the Docker configuration %j with mode %i",
    async (text, mode, expected) => {
      writeFileSync(`${directory}/config.json`, text, { mode });
      expect((await inPrivateMounts(`export DOCKER_CONFIG=$PWD; chmod 755 .; ${asNobody}`)).stdout).toMatch(expected);
    },
    120_000,
  );

  const withoutNft = `echo ID=debian > release; mount --bind release /etc/os-release; mount --bind release ${findProgram("nft")}`;

  it("installs no packages without a terminal, except for npm start", async () => {
    writeFileSync(`${directory}/apt-get`, '#!/bin/sh\necho "$@" >> calls\n', { mode: 0o755 });
    const { code, stderr } = await inPrivateMounts(`${withoutNft}; ${lenj} up --backend namespaces`);
    expect([code, existsSync(`${directory}/calls`)]).toEqual([1, false]);
    expect(stderr).toMatch(/apt-get install .* nftables/);
    const { stdout } = await inPrivateMounts(`${withoutNft}; LENJ_SET_UP=1 ${lenj} up --backend namespaces`);
    expect(stdout).toContain("installing system packages");
    expect(readFileSync(`${directory}/calls`, "utf8")).toMatch(/^update\ninstall .* nftables/);
  }, 120_000);

  it("installs packages on a terminal only after a yes", async () => {
    writeFileSync(`${directory}/apt-get`, '#!/bin/sh\necho "$@" >> calls\n', { mode: 0o755 });
    const script = `${withoutNft}
      script -qec '${lenj} up --backend namespaces' /dev/null`;
    expect((await inPrivateMounts(script, "\n")).stdout).toMatch(/nftables.*\[y\/N\].*nft not found/s);
    expect(existsSync(`${directory}/calls`)).toBe(false);
    await inPrivateMounts(script, "y\n");
    expect(readFileSync(`${directory}/calls`, "utf8")).toMatch(/^update\ninstall .* nftables/);
  }, 120_000);
});
