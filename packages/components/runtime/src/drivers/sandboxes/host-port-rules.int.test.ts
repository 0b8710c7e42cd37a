import { execFileSync } from "node:child_process";
import { describeNeeding } from "@lenj/base/testing";

describeNeeding(["userNamespaces", "nft"], "the host ports of a rootless node", () => {
  it("may be more than one transaction holds", () => {
    const script = `
      import { execFileSync } from "node:child_process";
      import { HostPortRules } from ${JSON.stringify(new URL("./host-port-rules.js", import.meta.url).href)};
      const records = new Map(), rules = new HostPortRules(records, console);
      for (const length of [1, 2000, 1999, 2, 0]) {
        const portMappings = Array.from({ length }, (_, offset) => ({ protocol: 0, containerPort: 80, hostPort: 2000 + offset, hostIp: "" }));
        records.set("a", { id: "a", ip: "10.244.0.2", createdAt: 1n, config: { portMappings }, state: { name: "ready" } });
        await rules.sync();
        console.log(execFileSync("nft", ["list", "ruleset"], { encoding: "utf8" }).split("dnat to").length - 1);
      }`;
    const args = ["--map-root-user", "--net", process.execPath, "--input-type=module", "-e", script];
    const env = { ...process.env, PATH: `${process.env["PATH"]}:/usr/sbin` };
    expect(execFileSync("unshare", args, { encoding: "utf8", env })).toBe("1\n2000\n1999\n2\n0\n");
  }, 120_000);
});
