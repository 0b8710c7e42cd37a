// The same layers are unpacked here and by Debian's containerd, and the trees are compared file by file.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { closeSync, ftruncateSync, mkdirSync, openSync, readdirSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { Readable } from "node:stream";
import { describeNeeding } from "@lenj/base/testing";
import { assembleFixups } from "../../core/launch/file-fixups.js";
import { startContainerd } from "../../testing/containerd.js";
import { createTestNode, type TestNode } from "../../testing/node-harness.js";
import { type RawEntry, rawTar } from "../../testing/raw-tar.js";
import { packFiles } from "../../testing/test-registry.js";
import { observeNodePrivileges } from "../host/node-facts.js";
import { Launcher } from "../launcher/launcher.js";
import { LayerTree, UnstackableError } from "./layer-apply.js";
import { LayerStack } from "./layer-stack.js";

jest.setTimeout(120_000);

/** One line for each file. Node.js cannot read extended attributes. Times of directories that no layer lists are the unpacking's. */
const listTree = `
import hashlib, os, stat, sys
os.chdir(sys.argv[1])
for path in sorted(os.path.join(top, name) for top, dirs, files in os.walk(b".") for name in dirs + files):
    s = os.lstat(path)
    kind = stat.filemode(s.st_mode)
    content = hashlib.sha256(open(path, "rb").read()).hexdigest()[:12] if kind[0] == "-" else os.readlink(path) if kind[0] == "l" else s.st_rdev
    attributes = sorted((name, os.getxattr(path, name, follow_symlinks=False).hex()) for name in os.listxattr(path, follow_symlinks=False))
    print(path[2:], kind, s.st_uid, s.st_gid, content, attributes, round(s.st_mtime, 3) if s.st_mtime < 1.71e9 else "now", kind[0] == "d" or s.st_nlink)
`;

/** cap_setuid and cap_setgid, permitted and effective. The bytes are not UTF-8. */
const capability = { "SCHILY.xattr.security.capability": Buffer.from(`01000002c0${"0".repeat(30)}`, "hex").toString("latin1") };
const directory = (name: string): RawEntry => ({ name: `${name}/`, type: "5" });
const sha256 = (bytes: Buffer): string => createHash("sha256").update(bytes).digest("hex");

describeNeeding(["root", "ip", "containerd", "python"], "layers", () => {
  let node: TestNode;
  let launcher: Launcher;
  let count = 0;
  const inNode = (...command: string[]): string =>
    execFileSync(node.enter[0] as string, [...node.enter.slice(1), ...command], { encoding: "utf8", stdio: "pipe" });
  const list = (root: string): string[] => inNode("/usr/bin/python3", "-c", listTree, root).trimEnd().split("\n");

  const unpack = async (layers: readonly Buffer[], lowers?: readonly string[]): Promise<string> => {
    const root = `${node.directory}/träd-${++count}`;
    const runFixups = (fixups: Parameters<typeof assembleFixups>[1]) => launcher.runToEnd(assembleFixups(launcher.architecture, fixups));
    const tree = new LayerTree(root, { setsOwner: true, runFixups, lowers });
    // Chunks that split headers and records.
    for (const layer of layers)
      await tree.apply(
        Readable.from(
          layer
            .toString("latin1")
            .match(/[\s\S]{1,700}/g)
            ?.map((part) => Buffer.from(part, "latin1")) ?? [],
        ),
      );
    return root;
  };

  /** Mounts an overlay of the layers, in which LayerStack must find the same names as the kernel. */
  const stack = async (layers: readonly Buffer[]): Promise<string> => {
    const [root, lowers] = [await unpack([]), [await unpack([])]];
    for (const layer of layers) lowers.push(await unpack([layer], [...lowers]));
    inNode("mount", "-t", "overlay", "-o", `lowerdir=${[...lowers].reverse().join(":")}`, "lenj-test", root);
    const view = new LayerStack(lowers, "latin1");
    const walk = (path: string): string[] => view.namesIn(path || "/").flatMap((name) => [`${path}/${name}`, ...walk(`${path}/${name}`)]);
    const names = walk("").map((path) => Buffer.from(path, "latin1").toString());
    expect(names.sort()).toEqual(inNode("find", root, "-mindepth", "1", "-printf", "/%P\\n").trimEnd().split("\n").sort());
    return root;
  };

  const unpackWithContainerd = async (layers: readonly Buffer[]): Promise<string> => {
    const [name, root] = [`lenj.test/layers:${++count}`, `${node.directory}/containerd-${count}`];
    const rootfs = { type: "layers", diff_ids: layers.map((layer) => `sha256:${sha256(layer)}`) };
    const config = JSON.stringify({ os: "linux", architecture: process.arch === "x64" ? "amd64" : process.arch, rootfs });
    const manifest = JSON.stringify([{ Config: "config.json", RepoTags: [name], Layers: layers.map((_, at) => `${at}.tar`) }]);
    const files = {
      "config.json": config,
      "manifest.json": manifest,
      ...Object.fromEntries(layers.map((layer, at) => [`${at}.tar`, layer])),
    };
    writeFileSync(`${root}.tar`, await packFiles(Object.entries(files).map(([file, content]) => ({ header: { name: file }, content }))));
    mkdirSync(root);
    inNode("ctr", "--address", node.socket, "images", "import", "--snapshotter=overlayfs", `${root}.tar`);
    inNode("ctr", "--address", node.socket, "images", "mount", "--snapshotter=overlayfs", name, root);
    return root;
  };

  const expectSameTree = async (...layers: Buffer[]): Promise<string> => {
    const own = list(await unpack(layers));
    expect(own).toEqual(list(await unpackWithContainerd(layers)));
    expect(list(await stack(layers))).toEqual(own);
    return own.join("\n");
  };

  /** An archive that GNU tar writes of a 3 MB file with 30 pieces of data, and of a file after it. */
  const gnuTar = (name: string, ...flags: string[]): Buffer => {
    const descriptor = openSync(`${node.directory}/${name}`, "w");
    for (let piece = 0; piece < 30; piece++) writeSync(descriptor, `data ${piece}`, 50_000 + piece * 90_000);
    ftruncateSync(descriptor, 3_000_000);
    closeSync(descriptor);
    writeFileSync(`${node.directory}/${name}.after`, "after");
    return execFileSync("tar", ["-C", node.directory, "--mtime=@1700000000", ...flags, "-c", name, `${name}.after`], { maxBuffer: 1e7 });
  };

  beforeAll(async () => {
    node = await createTestNode(startContainerd);
    await node.startRuntime();
    launcher = new Launcher(`${node.directory}/bin`, observeNodePrivileges().architecture);
  });
  afterAll(async () => {
    launcher.close();
    await node.close();
  });

  it("keep owners, modes, times, names, links, devices and attributes", async () => {
    const tree = await expectSameTree(
      rawTar([
        { name: "global", type: "g", content: "13 comment=x\n" },
        { name: "large-owner", pax: { uid: "3000000", gid: "4000000" } },
        { name: "setuid", mode: 0o4755, owner: 1000, pax: { ...capability, mtime: "1600000000.25" } },
        { name: "before-1970", pax: { mtime: "-5" } },
        ...["a\xfe", "a\xff", "d\xe9/f\xe9"].map((name) => ({ name, content: name, pax: { "SCHILY.xattr.user.\xe9": "\xff" } })),
        { name: "link\xff", type: "2", link: "d\xe9", owner: 7 },
        { name: "link\xff/through" },
        { name: "short", pax: { path: `${"long/".repeat(40)}name` } },
        { name: "././@LongLink", type: "L", content: `${"gnu".repeat(60)}\0` },
        { name: "cut" },
        { ...directory("trusted"), pax: { "SCHILY.xattr.trusted.overlay.opaque": "y" } },
        { name: "fifo", type: "6", mode: 0o640, owner: 5 },
        { name: "fifo-link", type: "1", link: "fifo", mode: 0o640, owner: 5 },
        { name: "null", type: "3", device: [1, 3], mode: 0o666 },
        { name: "self", type: "2", link: "self" },
        { name: "old-directory/", type: "\0", mode: 0o750 },
        { name: "../outside", content: "inside" },
      ]),
    );
    expect(tree).toContain("b'large-owner' -rw-r--r-- 3000000 4000000");
    expect(tree).toMatch(/b'setuid' -rwsr-xr-x 1000 1000 .*security.capability', '01000002c0/);
    expect(tree).not.toContain("trusted.overlay");
  });

  it("replace and hide what lower layers have", async () => {
    const tree = await expectSameTree(
      rawTar([
        ...[directory("d"), { name: "d/f", content: "old", pax: capability }],
        ...[
          { name: "first", content: "linked", pax: capability },
          { name: "second", type: "1", link: "first", pax: capability },
        ],
        ...[directory("opaque"), { name: "opaque/old" }, directory("opaque/sub"), { name: "opaque/sub/old" }],
        ...[directory("becomes-file"), { name: "becomes-file/pipe", type: "6" }, { name: "becomes-directory" }],
        ...[{ name: "becomes-fifo" }, { name: "was-fifo", type: "6" }, { name: "gone-fifo", type: "6" }],
      ]),
      rawTar([
        ...[{ name: ".wh.d" }, { name: ".wh.gone-fifo" }],
        ...[directory("opaque"), directory("opaque/sub"), { name: "opaque/sub/new" }, { name: "opaque/.wh..wh..opq" }],
        ...[{ name: "becomes-file" }, directory("becomes-directory"), { name: "becomes-fifo", type: "6" }, { name: "was-fifo" }],
      ]),
      rawTar([directory("d"), { name: "d/f", content: "new" }]),
    );
    expect(tree).toMatch(/^b'd\/f' .* \[\] /m);
    expect(tree).not.toContain("old");
  });

  it("keep the owner and mode of a parent directory that only a lower layer lists", async () => {
    const tree = await expectSameTree(
      rawTar([{ ...directory("home"), mode: 0o2750, owner: 7 }, { name: "home/old" }]),
      rawTar([{ name: "other" }]),
      rawTar([{ name: "home/new/file" }]),
    );
    expect(tree).toContain("b'home' drwxr-s--- 7 7");
  });

  it("give the same tree stacked and flattened, with linked parents and entries that replace each other", async () => {
    const link = (name: string, to: string): RawEntry => ({ name, type: "2", link: to });
    const files = (...names: string[]): RawEntry[] => names.map((name) => ({ name }));
    const layers = [
      rawTar([
        ...files("real/old", "real/gone", "a/sub/old", "b/old", "c/old", "d/old", "e/old"),
        link("lib", "/real"),
        link("was-link", "real"),
      ]),
      rawTar([
        ...files(
          "lib/new",
          "lib/.wh.gone",
          ".wh.a",
          "a/sub/new",
          "b",
          "c/new",
          ".wh.c",
          "d/.wh.old",
          "e",
          "was-link/one",
          "fresh/.wh.none",
        ),
        ...[directory("b"), link("d", "real"), directory("was-link"), ...files("was-link/two")],
      ]),
      rawTar([directory("e"), ...files(".wh.lib", "lib/own")]),
    ];
    const tree = list(await stack(layers));
    expect(tree).toEqual(list(await unpack(layers)));
    expect(tree.map((line) => line.split("'")[1]).join(" ")).toBe(
      "a a/sub a/sub/new b c c/new d e fresh lib lib/own real real/new real/old real/one was-link was-link/two",
    );
  });

  it("must be flattened to keep the attributes of a directory", async () => {
    const layers = [rawTar([{ ...directory("d"), pax: { "SCHILY.xattr.user.kept": "1" } }])];
    await expect(stack(layers)).rejects.toThrow(UnstackableError);
    expect(list(await unpack(layers))).toEqual(list(await unpackWithContainerd(layers)));
  });

  it("keep a capability on a hard link whose first name is removed", async () => {
    const lower = rawTar([
      { name: "first", pax: capability },
      { name: "second", type: "1", link: "first", pax: capability },
    ]);
    const layers = [lower, rawTar([{ name: ".wh.first" }])];
    // In an overlay, the link count still includes the hidden name.
    const withoutCount = (root: string): string[] => list(root).map((line) => line.replace(/ \d+$/, ""));
    const own = withoutCount(await unpack(layers));
    expect(own).toEqual(withoutCount(await unpackWithContainerd(layers)));
    expect(withoutCount(await stack(layers))).toEqual(own);
    expect(own).toEqual([expect.stringMatching(/^b'second' .*security.capability/)]);
  });

  it("may be V7 archives, have sparse files, or end without padding", async () => {
    const sparse = ["0.0", "0.1", "1.0"].map((version) => gnuTar(`pax-${version}`, "--format=pax", `--sparse-version=${version}`));
    for (const layer of sparse) expect(layer.length).toBeLessThan(1_000_000);
    const unpadded = rawTar([{ name: "unpadded", content: "last" }]).subarray(0, 516);
    const tree = await expectSameTree(...sparse, gnuTar("v7", "--format=v7"), unpadded);
    expect(tree.split(sha256(readFileSync(`${node.directory}/v7`)).slice(0, 12))).toHaveLength(5);
  });

  // containerd 1.6 refuses this type of entry.
  it("may have sparse files in GNU's old format", async () => {
    const root = await unpack([gnuTar("gnu", "--format=gnu", "--sparse")]);
    expect(["gnu", "gnu.after"].map((name) => readFileSync(`${root}/${name}`).equals(readFileSync(`${node.directory}/${name}`)))).toEqual([
      true,
      true,
    ]);
  });

  it.each([
    ["a whiteout of the parent directory", rawTar([{ name: ".wh..." }]), "invalid whiteout name"],
    ["a hard link to nothing", rawTar([{ name: "a", type: "1", link: "b" }]), 'hard link "a": no such file "b"'],
    ["an unknown type", rawTar([{ name: "a", type: "Z" }]), "unhandled tar header type 90"],
    ["a truncated file", rawTar([{ name: "a", content: "x".repeat(900) }]).subarray(0, 1_000), "unexpected EOF"],
    ["a wrong checksum", rawTar([{ name: "a" }]).fill("b", 0, 1), "invalid tar header"],
  ])("are refused with %s", async (_, layer, message) => {
    await expect(unpack([layer])).rejects.toThrow(message);
    await expect(unpackWithContainerd([layer])).rejects.toThrow(/whiteout|no such file|unhandled tar|unexpected EOF|invalid tar/);
    expect(readdirSync(node.directory)).toContain("bin");
  });
});
