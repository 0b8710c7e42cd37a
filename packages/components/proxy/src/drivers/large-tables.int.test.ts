// Tables that exceed the netlink buffer of a user namespace.
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describeNeeding } from "@lenj/base/testing";

const program = fileURLToPath(new URL("../testing/large-tables.js", import.meta.url));
const setup = `PATH=$PATH:/usr/sbin; ip link set lo up; ip addr add 10.200.1.1/32 dev lo; ip route add local 10.244.0.0/16 dev lo
  ip route add 10.96.0.0/16 dev lo; exec "$@"`;

async function observe(subject: string): Promise<Record<string, unknown>> {
  const args = ["--map-root-user", "--net", "sh", "-ec", setup, "sh", process.execPath, program, subject];
  return JSON.parse((await promisify(execFile)("unshare", args)).stdout) as Record<string, unknown>;
}

describeNeeding(["userNamespaces", "ip", "nft"], "a rootless proxy", () => {
  it("installs 1,000 Services and 8,000 endpoints, also after a restart, while Services and affinity keep working", async () => {
    const { before, ...rest } = await observe("services");
    expect(before).toMatch(/^10\.244\.0\.1 10\.244\.0\.1 10\.244\./);
    expect(rest).toEqual({ seen: [before], last: "10.244.0.8", quarters: [0, 1, 2, 3], left: 1 });
  }, 300_000);

  it("replaces a policy with 15,000 peers and 8,000 exceptions without opening or closing it", async () => {
    expect(await observe("policies")).toEqual({
      seen: ["ECONNREFUSED 10.244.0.1"],
      byBlock: ["10.244.0.1", "ECONNREFUSED"],
      after: ["ECONNREFUSED", "ECONNREFUSED"],
    });
  }, 300_000);
});
