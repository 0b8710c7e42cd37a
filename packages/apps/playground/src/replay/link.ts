// A recording as a URL parameter: the format's version, a dot, and JSON in zlib format (RFC 1950, which has a checksum) in base64url.
import { concatBytes, decodeUTF8, encodeBase64 } from "@lenj/base/bytes";
import { type Recording, readRecording, readTarget, type Target } from "./recording.js";

const version = "1";
/** Of the JSON. A larger recording is rejected, so that a short link cannot exhaust the memory. */
const sizeBytesMax = 16 * 2 ** 20;

export interface Link extends Recording {
  /** Where it opens. Default: at its end. */
  readonly target?: Target | undefined;
}

export async function encodeLink(link: Link): Promise<string> {
  const bytes = await readBounded(new Blob([JSON.stringify(link)]).stream().pipeThrough(new CompressionStream("deflate")));
  return `${version}.${encodeBase64(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
}

export async function decodeLink(text: string): Promise<Link> {
  const [, found = version, data = ""] = /^(\d{1,4})\.(.*)$/s.exec(text) ?? [];
  if (found !== version)
    throw new Error(
      `This link has format ${found}, but this playground reads format ${version}. Open it with the version of Lenj that created it.`,
    );
  try {
    const value = await inflate(data);
    const recording = readRecording(value);
    const { target } = value as Link;
    return target === undefined ? recording : { ...recording, target: readTarget(target) };
  } catch (error) {
    throw new Error(`This link is damaged: ${(error as Error).message}. Check that you copied all of it.`);
  }
}

async function inflate(data: string): Promise<unknown> {
  try {
    const bytes = Uint8Array.from(atob(data.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0));
    return JSON.parse(decodeUTF8(await readBounded(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate")))));
  } catch (error) {
    throw error instanceof RangeError ? error : new Error("it is truncated or was changed");
  }
}

async function readBounded(stream: ReadableStream<Uint8Array>): Promise<Uint8Array> {
  const reader = stream.getReader();
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    chunks.push(next.value);
    sizeBytes += next.value.length;
    if (sizeBytes > sizeBytesMax) throw new RangeError(`it holds more than ${sizeBytesMax / 2 ** 20} MiB`);
  }
  return concatBytes(chunks);
}
