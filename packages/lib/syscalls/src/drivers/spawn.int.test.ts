import { spawnSync } from "node:child_process";
import { describeNeeding } from "@lenj/base/testing";

describeNeeding(["userNamespaces"], "on a host whose temporary directory is mounted with noexec", () => {
  const script = `import { Program } from ${JSON.stringify(new URL("../program.js", import.meta.url).href)};
    import { architecture, runProgramSync } from ${JSON.stringify(new URL("spawn.js", import.meta.url).href)};
    const program = new Program(architecture());
    program.call("exit_group", [7]);
    process.exit(runProgramSync(program.assemble()));`;
  const runWith = (options: string) => {
    const mounts = `mount -t tmpfs -o ${options} lenj /run; mkdir /run/tmp; mount -t tmpfs -o noexec lenj /run/tmp; TMPDIR=/run/tmp exec "$@"`;
    const command = ["sh", "-ec", mounts, "sh", process.execPath, "--input-type=module", "-e", script];
    return spawnSync("unshare", ["--map-root-user", "--mount", ...command], { encoding: "utf8" });
  };

  it("a program runs from /run", () => expect(runWith("exec")).toMatchObject({ status: 7, stderr: "" }));

  it("the error names the directory if /run is no better", () =>
    expect(runWith("noexec").stderr).toContain("Cannot run a program from /run/tmp: EACCES"));
});
