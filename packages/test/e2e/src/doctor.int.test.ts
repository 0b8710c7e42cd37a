// The host check on hosts that lack something. Each test removes the feature in a private mount namespace.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { findProgram } from "@lenj/base/programs";
import { describeNeeding, labNeeds, temporaryDirectory } from "@lenj/base/testing";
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

  it("installs packages on a terminal only after a yes", async () => {
    writeFileSync(`${directory}/apt-get`, '#!/bin/sh\necho "$@" >> calls\n', { mode: 0o755 });
    const script = `echo ID=debian > release; mount --bind release /etc/os-release; mount --bind release ${findProgram("nft")}
      script -qec '${lenj} up --backend namespaces' /dev/null`;
    expect((await inPrivateMounts(script, "\n")).stdout).toMatch(/nftables.*\[y\/N\].*nft not found/s);
    expect(existsSync(`${directory}/calls`)).toBe(false);
    await inPrivateMounts(script, "y\n");
    expect(readFileSync(`${directory}/calls`, "utf8")).toMatch(/^update\ninstall .* nftables/);
  }, 120_000);
});
