// Writes the layers of the built-in images as tar archives, in GNU's format.
//
// Host files pass through one small buffer. A stream would allocate all of their 100 MB, which costs more than hashing and writing them.
import { closeSync, fstatSync, openSync, readSync } from "node:fs";

const blockBytes = 512;
const nameBytesMax = 100;
const copyBytes = 256 * 1024;
const types = { file: "0", link: "1", symlink: "2", directory: "5", longName: "L" } as const;

/** All entries belong to root and have the time 0, so equal files give equal digests. */
export class LayerArchive {
  readonly #buffer = Buffer.allocUnsafe(copyBytes);
  /** The entry of each host file that was copied, by its device, inode and mode. */
  readonly #copied = new Map<string, string>();

  /** `write` must not keep the bytes. */
  constructor(private readonly write: (bytes: Buffer) => void) {}

  addDirectory(name: string, mode: number): void {
    this.#header(`${name}/`, types.directory, mode, 0);
  }

  /** `target` has at most 100 bytes. */
  addSymlink(name: string, target: string): void {
    this.#header(name, types.symlink, 0o777, 0, target);
  }

  addFile(name: string, content: Buffer, mode: number): void {
    this.#entry(name, types.file, mode, content);
  }

  /** Further names of one file become hard links: a multi-call binary, such as BusyBox or Rust's coreutils, has dozens. */
  addHostFile(name: string, file: string, mode: number): void {
    const descriptor = openSync(file, "r");
    try {
      const status = fstatSync(descriptor, { bigint: true });
      const [identity, size] = [`${status.dev}:${status.ino}:${mode}`, Number(status.size)];
      const first = this.#copied.get(identity);
      if (first !== undefined) return this.#header(name, types.link, mode, 0, first);
      if (Buffer.byteLength(name) <= nameBytesMax) this.#copied.set(identity, name);
      this.#header(name, types.file, mode, size);
      for (let position = 0; position < size;) {
        const count = readSync(descriptor, this.#buffer, 0, Math.min(copyBytes, size - position), position);
        if (count === 0) throw new Error(`Cannot copy ${file} into an image: the file changed while it was read. Try again.`);
        this.write(this.#buffer.subarray(0, count));
        position += count;
      }
      this.#pad(size);
    } finally {
      closeSync(descriptor);
    }
  }

  close(): void {
    this.write(Buffer.alloc(2 * blockBytes));
  }

  #entry(name: string, type: string, mode: number, content: Buffer): void {
    this.#header(name, type, mode, content.length);
    this.write(content);
    this.#pad(content.length);
  }

  #header(name: string, type: string, mode: number, size: number, target = ""): void {
    if (Buffer.byteLength(name) > nameBytesMax) this.#entry("././@LongLink", types.longName, 0, Buffer.from(`${name}\0`));
    const header = Buffer.alloc(blockBytes);
    header.write(name, 0, nameBytesMax);
    // Mode, owner, group, size, time, and spaces in place of the checksum.
    header.write([octal(mode, 8), octal(0, 8), octal(0, 8), octal(size, 12), octal(0, 12), " ".repeat(8), type, target].join(""), 100);
    header.write("ustar  ", 257);
    const checksum = header.reduce((sum, byte) => sum + byte, 0);
    header.write(octal(checksum, 7), 148);
    this.write(header);
  }

  #pad(size: number): void {
    this.write(Buffer.alloc((blockBytes - (size % blockBytes)) % blockBytes));
  }
}

const octal = (value: number, bytes: number): string => `${value.toString(8).padStart(bytes - 1, "0")}\0`;
