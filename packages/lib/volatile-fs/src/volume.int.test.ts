// Real programs on a mounted volume, and what its directory holds after a cut.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { lenjPath } from "@lenj/base/installation";
import { describeNeeding } from "@lenj/base/testing";
import type { Loss } from "./index.js";

const run = promisify(execFile);
const program = lenjPath("packages/lib/volatile-fs/dist/testing/run-and-cut.js");

/** Returns the loss, and what `after` prints in the directory. */
async function cutAfter(script: string, after: string, mode = "all", isRoot = process.getuid?.() === 0): Promise<Loss & { found: string }> {
  const directory = mkdtempSync(`${tmpdir()}/lenj-volatile-`);
  try {
    const user = isRoot ? [] : ["--map-root-user"];
    const command = [process.execPath, program, directory, script, "1", mode];
    const { stdout } = await run("unshare", [...user, "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", ...command], {
      timeout: 50_000,
      killSignal: "SIGKILL",
    });
    return { ...JSON.parse(stdout), found: (await run("sh", ["-c", after], { cwd: directory })).stdout };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const python = (code: string): string => `python3 -c 'import mmap, os, sqlite3\n${code}'`;
const contents = "grep -r '' . | sort";

describeNeeding(["namespaces", "fuse", "python"], "a volatile volume", () => {
  it.each([
    ["fsync of a file", "echo 1 > a; sync a; echo 2 >> a; echo 3 > b", "all", "./a:1\n"],
    ["syncfs", "echo 1 > a; mkdir d; echo 2 > d/b; sync -f .", "all", "./a:1\n./d/b:2\n"],
    ["O_SYNC", "echo 1 | dd of=a oflag=sync status=none; echo 2 > a", "all", "./a:1\n"],
    ["fsync of a file that is then renamed", "echo old > a; echo new > b; sync a b; mv b a", "all", "./a:old\n./b:new\n"],
    ["fsync of the directory after a rename", "echo old > a; echo new > b; sync a b; mv b a; sync .", "all", "./a:new\n"],
    ["fsync before a deletion", "mkdir d; echo 1 > d/a; ln d/a d/b; sync d/a; rm -r d", "all", "./d/a:1\n./d/b:1\n"],
  ])(
    "keeps only what is covered by %s",
    async (_, script, mode, found) => {
      expect((await cutAfter(script, contents, mode)).found).toBe(found);
    },
    60_000,
  );

  it("reports the bytes and changes that it drops", async () => {
    expect(await cutAfter("echo old > a; sync a; echo longer > b; mv b a", contents)).toEqual({
      mode: "all",
      files: [{ path: "a", lostBytes: 7 }],
      changes: ["creation of b", "rename of b to a"],
      found: "./a:old\n",
    });
  }, 60_000);

  it("can keep a rename, and leave an empty file", async () => {
    expect((await cutAfter("echo old > a; sync a; echo new > b; mv b a", "wc -c *", "data")).found).toBe("0 a\n");
  }, 60_000);

  it.each([
    ["O_DSYNC", "8192"],
    ["O_SYNC", "8192"],
    ["O_RDWR", "2"],
  ])(
    "after fallocate with %s, keeps %s bytes",
    async (flag, size) => {
      const script = `echo 1 > a; sync a; ${python(`os.posix_fallocate(os.open("a", os.O_RDWR | os.${flag}), 0, 8192)`)}`;
      expect((await cutAfter(script, "wc -c < a")).found).toBe(`${size}\n`);
    },
    60_000,
  );

  it.each([
    ["a lost truncation", "truncate -s 1 a", "6755"],
    ["a synced truncation", "truncate -s 1 a; sync a", "755"],
    ["a synced write", "echo 3 >> a; sync a", "755"],
    ["a mapped write", python(`m = mmap.mmap(os.open("a", os.O_RDWR), 2); m[0] = 65; m.flush()`), "6755"],
  ])(
    "without root, has the right set-ID bits after %s",
    async (_, change, mode) => {
      expect((await cutAfter(`echo 12 > a; chmod 6755 a; sync a; ${change}`, "stat -c %a a", "all", false)).found).toBe(`${mode}\n`);
    },
    60_000,
  );

  it.each([
    ["os.pwrite(s, b, 0)", "B"],
    ["os.pwrite(s, b, 4100)", "AB"],
    ["os.pwrite(s, b * 3000000, 8192)", "B"],
    ["os.pwrite(s, b * 3000000, 4097)", "AB"],
    // pwritev2 with RWF_DSYNC, which not every build of Python has.
    [
      "import ctypes as c; t = c.create_string_buffer(b); v = (c.c_size_t * 2)(c.addressof(t), 1); assert c.CDLL(None).pwritev2(f, v, 1, c.c_long(0), 2) == 1",
      "B",
    ],
    ["os.pwrite(s, b, 0); os.fdatasync(s)", "BA"],
    [`d = os.open("a", os.O_RDWR | os.O_DSYNC | os.O_DIRECT); m = mmap.mmap(-1, 4096); m[0] = 66; os.write(d, m); os.fsync(d)`, "BA"],
  ])(
    "after a buffered write to the second page and %s, keeps %s",
    async (code, kept) => {
      const script = python(`f = os.open("a", os.O_CREAT | os.O_RDWR); s = os.open("a", os.O_RDWR | os.O_DSYNC); b = b"B"
os.pwrite(f, b"A", 4096); ${code}`);
      expect((await cutAfter(script, "tr -cd AB < a | tr -s B")).found).toBe(kept);
    },
    60_000,
  );

  it("limits reads to its buffer whatever the page size, and serves a larger direct read", async () => {
    const script = python(`os.write(os.open("a", os.O_CREAT | os.O_RDWR), bytes(4 << 20))
count = os.readv(os.open("a", os.O_RDONLY | os.O_DIRECT), [mmap.mmap(-1, 4 << 20)])
os.write(os.open("b", os.O_CREAT | os.O_RDWR | os.O_SYNC), str([count, "max_read=1048576" in open("/proc/mounts").read()]).encode())`);
    expect((await cutAfter(script, "cat b")).found).toBe("[4194304, True]");
  }, 60_000);

  it("keeps all of an O_DSYNC write that FUSE splits into several requests", async () => {
    const script = python(`os.write(os.open("a", os.O_CREAT | os.O_RDWR | os.O_DSYNC), b"B" * 3000000)`);
    expect((await cutAfter(script, "tr -cd B < a | wc -c")).found).toBe("3000000\n");
  }, 60_000);

  const mapped = `f = os.open("a", os.O_CREAT | os.O_RDWR); os.write(f, bytes(12288)); os.fsync(f); m = mmap.mmap(f, 8192, offset=4096)
def flush_by_closing(): os.close(os.open("a", os.O_RDWR))`;

  it.each([
    ["m.flush(4096, 1)", "C"],
    ["m.flush()", "BC"],
    ["os.fdatasync(f)", "ABC"],
  ])(
    "of three changed pages, keeps after %s: %s",
    async (code, kept) => {
      const script = python(`${mapped}\nos.pwrite(f, b"A", 0); m[0] = 66; m[4096] = 67; flush_by_closing(); ${code}`);
      expect((await cutAfter(script, "tr -cd ABC < a")).found).toBe(kept);
    },
    60_000,
  );

  it("ends the writeback of a syncfs although mapped pages keep coming", async () => {
    const script = python(`${mapped}\nimport time; m[0] = 65; os.system("sync -f .")
for n in range(100): m[4096] = n % 2; flush_by_closing(); time.sleep(0.05)
m[4096] = 66; flush_by_closing()`);
    expect((await cutAfter(script, "tr -cd AB < a")).found).toBe("A");
  }, 60_000);

  it("keeps mapped pages only after msync", async () => {
    const script = python(
      `f = os.open("a", os.O_CREAT | os.O_RDWR); os.write(f, b"..\\n"); m = mmap.mmap(f, 3); m[0] = 65; m.flush(); m[1] = 66`,
    );
    expect((await cutAfter(script, contents)).found).toBe("./a:A.\n");
  }, 60_000);

  it.each([
    ["wal", "full", 50],
    ["delete", "extra", 50],
    ["wal", "off", 0],
  ])(
    "runs SQLite with journal_mode=%s and synchronous=%s, which keeps %d of 50 commits",
    async (journal, synchronous, kept) => {
      const script = python(`db = sqlite3.connect("db", isolation_level=None)
db.execute("create table t(n)"); db.execute("pragma journal_mode=${journal}"); os.fsync(os.open(".", 0)); db.execute("pragma synchronous=${synchronous}")
for n in range(50): db.execute("insert into t values(1)")
os._exit(0)`);
      const after = python(`print(sqlite3.connect("db").execute("select count(*) from t").fetchone()[0])`);
      expect((await cutAfter(script, after)).found).toBe(`${kept}\n`);
    },
    60_000,
  );
});
