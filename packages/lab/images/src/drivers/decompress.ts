// Archives as plain bytes, whatever they are compressed with: gzip and zstd like layers, other formats by the host's commands.

import { type ChildProcessByStdio, spawn } from "node:child_process";
import { closeSync, createReadStream, openSync } from "node:fs";
import { PassThrough, Readable } from "node:stream";
import { readFilePart } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import { decompress } from "@lenj/runtime/registry";

interface Compression {
  readonly name: string;
  /** The first bytes of such a file, in hexadecimal. */
  readonly magic: string;
  /** Decompresses standard input to standard output with `-dc`. */
  readonly program?: string;
}

const compressions: readonly Compression[] = [
  { name: "xz", magic: "fd377a585a00", program: "xz" },
  { name: "bzip2", magic: "425a68", program: "bzip2" },
  { name: "lz4", magic: "04224d18", program: "lz4" },
  { name: "zip", magic: "504b0304" },
  { name: "7z", magic: "377abcaf271c" },
];

/** Content of a file, decompressed. Throws Error naming the compression when nothing here reads it; failures later destroy the stream. */
export function openDecompressed(file: string): Readable {
  const head = readFilePart(file, 0, 6).toString("hex");
  const compression = compressions.find(({ magic }) => head.startsWith(magic));
  if (compression === undefined) return Readable.from(decompress(createReadStream(file)), { objectMode: false });
  const { name, program } = compression;
  const path = program === undefined ? undefined : findProgram(program);
  if (path === undefined) {
    const way = program === undefined ? "unpack it" : `install ${program}, or decompress it`;
    throw new Error(`it is compressed with ${name}, which cannot be read here: ${way} first`);
  }
  return throughProgram(file, path, name);
}

function throughProgram(file: string, program: string, name: string): Readable {
  const input = openSync(file, "r");
  const child: ChildProcessByStdio<null, Readable, Readable> = spawn(program, ["-dc"], {
    stdio: [input as unknown as "ignore", "pipe", "pipe"],
  });
  closeSync(input);
  const output = new PassThrough();
  let words = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (words += text));
  child.once("error", (error) => output.destroy(error));
  // The end is passed on only when the program was content: half an archive may look whole.
  child.stdout.pipe(output, { end: false });
  child.once("close", (code) => {
    if (code === 0) output.end();
    else output.destroy(new Error(`it cannot be decompressed with ${name}: ${words.trim() || `exit code ${code}`}`));
  });
  output.once("close", () => child.kill());
  return output;
}
