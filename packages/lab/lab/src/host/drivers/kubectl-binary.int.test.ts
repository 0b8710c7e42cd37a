// npm installs a package from a local directory here, so nothing is downloaded.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { deflateRawSync } from "node:zlib";
import { temporaryDirectory } from "@lenj/base/testing";
import { type KubectlBuild, kubectlBuilds } from "../kubectl-builds.js";
import { downloadKubectl } from "./kubectl-binary.js";

const root = temporaryDirectory("kubectl");
const host = { platform: "linux", arch: "x64" };
const member = "kubectl/kubectl";
const script = "#!/bin/sh\necho verified\n";

/** A zip archive with one deflated member, and only the fields that locate it. */
function zipOf(content: string): Buffer {
  const data = deflateRawSync(content);
  const local = Buffer.alloc(30);
  const central = Buffer.alloc(46);
  central.writeUInt16LE(8, 10);
  central.writeUInt32LE(data.length, 20);
  central.writeUInt16LE(member.length, 28);
  const end = Buffer.alloc(22);
  end.writeUInt32LE(0x06054b50);
  end.writeUInt16LE(1, 10);
  end.writeUInt32LE(local.length + data.length, 16);
  return Buffer.concat([local, data, central, Buffer.from(member), end]);
}

/** A build that pins the checksum of `script`, whatever its archive contains. */
function publish(archive: Buffer): { build: KubectlBuild; source: string; bin: string } {
  const source = mkdtempSync(`${root}/package-`);
  writeFileSync(`${source}/package.json`, JSON.stringify({ name: "local-kubectl", version: "1.0.0" }));
  writeFileSync(`${source}/layer.zip`, archive);
  const sha256 = createHash("sha256").update(script).digest("hex");
  const build = {
    ...host,
    kubectlVersion: "v1",
    npmPackage: "local-kubectl",
    npmVersion: `file:${source}`,
    archive: "layer.zip",
    member,
    sha256,
  };
  return { build, source, bin: `${source}-bin` };
}

describe("downloading kubectl", () => {
  it("yields an executable to concurrent callers, and keeps it", async () => {
    const { build, source, bin } = publish(zipOf(script));
    const paths = await Promise.all([downloadKubectl(bin, host, [build]), downloadKubectl(bin, host, [build])]);
    expect(paths.map((path) => execFileSync(path, { encoding: "utf8" }))).toEqual(["verified\n", "verified\n"]);
    expect(readdirSync(bin)).toEqual(["kubectl"]);
    rmSync(source, { recursive: true });
    expect(await downloadKubectl(bin, host, [build])).toBe(paths[0]);
  }, 60_000);

  it("neither returns nor overwrites a file with another checksum", async () => {
    const { build, bin } = publish(zipOf(script));
    const path = await downloadKubectl(bin, host, [build]);
    writeFileSync(path, "mine");
    await expect(downloadKubectl(bin, host, [build])).rejects.toThrow(`${path} is not the build that Lenj downloads`);
    expect(readFileSync(path, "utf8")).toBe("mine");
  }, 60_000);

  it("names the package if the download fails", async () => {
    const { build, source, bin } = publish(zipOf(script));
    rmSync(`${source}/layer.zip`);
    await expect(downloadKubectl(bin, host, [build])).rejects.toThrow("downloading it from the npm package local-kubectl@");
  }, 60_000);

  it.each([
    ["a wrong checksum", zipOf("#!/bin/sh\necho other\n"), /SHA-256 checksum is [0-9a-f]{64}, expected [0-9a-f]{64}\. Install kubectl/],
    ["a partial archive", zipOf(script).subarray(0, 50), /Cannot read zip archive/],
  ])(
    "refuses %s and leaves no file",
    async (_, archive, message) => {
      const { build, bin } = publish(archive);
      await expect(downloadKubectl(bin, host, [build])).rejects.toThrow(message);
      expect(readdirSync(bin)).toEqual([]);
    },
    60_000,
  );

  it.each([
    { platform: "linux", arch: "arm64" },
    { platform: "darwin", arch: "x64" },
  ])("refuses $platform/$arch, for which no build is known", async (other) => {
    const message = `Lenj knows no build to download for ${other.platform}/${other.arch}. Install kubectl`;
    await expect(downloadKubectl(`${root}/none`, other, kubectlBuilds)).rejects.toThrow(message);
    expect(existsSync(`${root}/none`)).toBe(false);
  });

  it("does not return a kept binary on another architecture", async () => {
    const { build, bin } = publish(zipOf(script));
    await downloadKubectl(bin, host, [build]);
    await expect(downloadKubectl(bin, { ...host, arch: "arm64" }, [build])).rejects.toThrow("no build to download for linux/arm64");
  }, 60_000);
});
