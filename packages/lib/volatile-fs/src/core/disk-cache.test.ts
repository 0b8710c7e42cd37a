import { SeededRandom } from "@lenj/base";
import { DiskCache, type File, lossModes, savedBytesMax } from "./disk-cache.js";

class MemoryFile implements File {
  bytes: Buffer = Buffer.alloc(0);
  holds = 0;
  constructor(readonly name: string) {}
  size = () => this.bytes.length;
  read = (offset: number, length: number) => Buffer.concat([this.bytes.subarray(offset, offset + length)], length);
  resize = (size: number) => void (this.bytes = Buffer.concat([this.bytes], size));
  write(offset: number, bytes: Uint8Array) {
    if (bytes.length > 0) this.resize(Math.max(this.size(), offset + bytes.length));
    if (bytes.length > 0) this.bytes.set(bytes, offset);
  }
  path = () => this.name;
  hold = () => void this.holds++;
  release = () => void this.holds--;
}

function write(cache: DiskCache, file: MemoryFile, offset: number, bytes: Uint8Array) {
  cache.beforeWrite(file, offset, bytes.length);
  file.write(offset, bytes);
}

/** Returns each file with its versions since its last sync. */
function runWorkload(cache: DiskCache, seed: number, hasResizes: boolean) {
  const random = new SeededRandom(seed);
  const files = ["a", "b"].map((name) => ({ file: new MemoryFile(name), versions: [Buffer.alloc(0)] as Buffer[] }));
  for (let step = 1; step <= 12; step++) {
    const own = files[random.below(files.length)] as (typeof files)[number];
    const { file } = own;
    const [choice, offset] = [random.below(10), random.below(file.size() + 2_000)];
    if (choice < 2) {
      cache.sync(file);
      own.versions = [];
    } else if (choice < 4 && hasResizes) cache.resize(file, offset, () => file.resize(offset));
    else write(cache, file, choice < 7 ? file.size() : offset, Buffer.alloc(1 + random.below(9_000), step));
    own.versions.push(Buffer.from(file.bytes));
  }
  return files;
}

const seeds = Array.from({ length: 150 }, (_, index) => index);

it("returns each file to its last sync in the mode all, and counts what differs", () => {
  for (const seed of seeds) {
    const cache = new DiskCache();
    const files = runWorkload(cache, seed, false);
    const loss = cache.cut(seed, "all");
    for (const { file, versions } of files) expect([seed, file.bytes.equals(versions[0] as Buffer)]).toEqual([seed, true]);
    const changed = files.filter(({ versions }) => versions.length > 1).map(({ file }) => file.name);
    expect(loss.files.map(({ path }) => path).sort()).toEqual(changed);
  }
});

it.each(lossModes)("leaves in every sector what it held at some time since the last sync, in the mode %s", (mode) => {
  for (const seed of seeds) {
    const cache = new DiskCache();
    const files = runWorkload(cache, seed, true);
    cache.cut(seed, mode);
    for (const { file, versions } of files) {
      const sizes = versions.map(({ length }) => length);
      expect([seed, file.size() >= Math.min(...sizes) && file.size() <= Math.max(...sizes)]).toEqual([seed, true]);
      for (let at = 0; at < file.size(); at += 512) {
        const sector = file.bytes.subarray(at, at + 512);
        const sectorOf = (version: Buffer) => Buffer.concat([version.subarray(at, at + sector.length)], sector.length);
        // A truncation that reached the disk has cleared the rest of its sector.
        const cutTo = (version: Buffer, size: number) => sectorOf(version.subarray(0, size));
        const isPossible = versions.some((version) => sizes.some((size) => cutTo(version, size).equals(sector)));
        if (!isPossible) throw new Error(`seed ${seed}: ${file.name} has a sector at ${at} that it never had`);
      }
    }
  }
});

it("syncs only the pages of a range", () => {
  for (const seed of seeds) {
    const [cache, file, disk, random] = [new DiskCache(), new MemoryFile("a"), new MemoryFile("disk"), new SeededRandom(seed)];
    const resizes: number[] = [];
    for (let step = 1; step <= 14; step++) {
      const [choice, from, length] = [random.below(6), random.below(file.size() + 9_000), 1 + random.below(6_000)];
      if (choice === 0) cache.resize(file, from, () => [resizes.push(from), file.resize(from)]);
      else write(cache, file, from, Buffer.alloc(length, step));
      if (choice < 4) continue;
      cache.sync(file, { from, until: from + length });
      for (const size of resizes.splice(0)) disk.resize(size);
      const start = from - (from % 4_096);
      disk.write(start, file.bytes.subarray(start, Math.ceil((from + length) / 4_096) * 4_096));
    }
    cache.cut(seed, "all");
    expect([seed, file.bytes.equals(disk.bytes)]).toEqual([seed, true]);
  }
});

it("tears the last write between two of its sectors", () => {
  const [cache, file] = [new DiskCache(), new MemoryFile("a")];
  file.resize(4_096);
  write(cache, file, 0, Buffer.alloc(4_096, 1));
  const { mode, files } = cache.cut(1, "torn");
  const kept = file.bytes.indexOf(0);
  expect([mode, kept > 0, kept % 512, files]).toEqual(["torn", true, 0, [{ path: "a", lostBytes: 4_096 - kept }]]);
});

it("loses the same with the same seed, and uses every mode", () => {
  const lossOf = (seed: number) => {
    const cache = new DiskCache();
    runWorkload(cache, seed, true);
    return cache.cut(seed);
  };
  expect(seeds.map(lossOf)).toEqual(seeds.map(lossOf));
  expect(new Set(seeds.map((seed) => lossOf(seed).mode))).toEqual(new Set(lossModes));
});

it("writes everything back at its limit, and lets go of the files", () => {
  const [cache, small, large] = [new DiskCache(), new MemoryFile("small"), new MemoryFile("large")];
  write(cache, small, 0, Buffer.of(1));
  large.resize(savedBytesMax + 1);
  cache.resize(large, 0, () => large.resize(0));
  expect([small.holds, large.holds, cache.cut(1, "all").files, small.size()]).toEqual([0, 0, [], 1]);
});

it("can tear a file whose creation is unsynced, or lose it", () => {
  const outcomes = seeds.map((seed) => {
    const [cache, file] = [new DiskCache(), new MemoryFile("a")];
    cache.record({ files: [file], describe: () => "creation", undo: () => {} });
    write(cache, file, 0, Buffer.alloc(8_192, 1));
    const { mode, changes } = cache.cut(seed, "torn");
    return [mode, file.size(), ...changes].join();
  });
  expect(new Set(outcomes)).toEqual(new Set(["torn,4096", "all,0,creation"]));
});

it("keeps the size and the synced data of a file whose writeback has failed", () => {
  for (const seed of seeds) {
    const cache = new DiskCache();
    for (const { file, versions } of runWorkload(cache, seed, false)) {
      const expected = Buffer.concat(versions.slice(0, 1), file.size());
      expect([seed, cache.drop(file) > 0, file.bytes.equals(expected), file.holds]).toEqual([seed, versions.length > 1, true, 0]);
    }
    expect(cache.cut(seed).files).toEqual([]);
  }
});

it("does not count a hole as lost", () => {
  const [cache, file] = [new DiskCache(), new MemoryFile("a")];
  write(cache, file, 100_000, Buffer.of(1));
  expect(cache.cut(1, "all").files).toEqual([{ path: "a", lostBytes: 1 }]);
});

it("counts the appends below a synced range against its limit", () => {
  const [cache, large, appended] = [new DiskCache(), new MemoryFile("large"), new MemoryFile("appended")];
  write(cache, appended, 0, Buffer.alloc(8_192, 1));
  large.resize(savedBytesMax);
  cache.beforeWrite(large, 0, savedBytesMax);
  expect(cache.isDirty(large)).toBe(true);
  cache.sync(appended, { from: 4_096, until: 8_192 });
  expect(cache.isDirty(large)).toBe(false);
});
