// What earlier releases stored opens whole. `testdata/format-<n>` holds a member's folder of each format, and a snapshot where that differs.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import { programOf } from "@lenj/base/programs";
import { StoreCluster } from "./testing/index.js";

const data = fileURLToPath(new URL("../testdata", import.meta.url));
const main = programOf("store");

describe("stored data", () => {
  let cluster: StoreCluster;

  beforeEach(async () => {
    cluster = await StoreCluster.create({ members: 1 }, mkdtempSync(join(tmpdir(), "lenj-format-")));
  });
  afterEach(() => cluster.close());

  const expectAll = (): void => {
    const keys = cluster.etcdctl(["get", "--prefix", "/registry/", "--keys-only"]).stdout.match(/^.+$/gm) ?? [];
    // What has a lease goes with it.
    expect(keys.filter((key) => !/^\/registry\/(events|masterleases)\//.test(key))).toHaveLength(205);
    expect(cluster.etcdctl(["get", "--print-value-only", "/registry/configmaps/default/kept"]).stdout).toContain("colour");
    expect(cluster.etcdctl(["put", "more", "data"]).stdout).toBe("OK\n");
  };

  it.each([1, 2])(
    "of format %i opens as a member's folder, and again with what was added",
    async (format) => {
      mkdirSync(join(cluster.folder, "s1"));
      execFileSync("tar", ["-xzf", join(data, `format-${format}/member.tgz`), "-C", join(cluster.folder, "s1")]);
      cluster.startAll();
      await cluster.becomeHealthy();
      expectAll();
      expect(cluster.etcdctl(["del", "--prefix", "/registry/events/"]).stdout).toMatch(/^[1-9]/);
      await cluster.signal("s1", "SIGTERM");
      // So that a program which knows no pages refuses it.
      expect(JSON.parse(readFileSync(join(cluster.folder, "s1/member/identity.json"), "utf8"))).toMatchObject({ layoutVersion: 3 });
      cluster.start("s1");
      await cluster.becomeHealthy();
      expect(cluster.etcdctl(["get", "--prefix", "/registry/events/"]).stdout).toBe("");
      expectAll();
    },
    60_000,
  );

  it("of format 1 is restored from a snapshot", async () => {
    const file = join(cluster.folder, "snapshot.db");
    writeFileSync(file, gunzipSync(readFileSync(join(data, "format-1/snapshot.db.gz"))));
    const [address] = cluster.addresses;
    const own = ["--name", "s1", "--data-dir", join(cluster.folder, "s1"), "--initial-advertise-peer-urls", address?.peerURL ?? ""];
    const restored = spawnSync(process.execPath, [main, "restore", file, ...own, "--initial-cluster", cluster.initialCluster()], {
      encoding: "utf8",
    });
    expect({ code: restored.status, stderr: restored.stderr }).toMatchObject({ code: 0 });
    cluster.startAll();
    await cluster.becomeHealthy();
    expectAll();
  }, 60_000);
});
