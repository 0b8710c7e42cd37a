async function transform(pieces: readonly Uint8Array[], stream: CompressionStream | DecompressionStream): Promise<Uint8Array[]> {
  return [new Uint8Array(await new Response(new Blob([...pieces]).stream().pipeThrough(stream)).arrayBuffer())];
}

export const compress = (pieces: readonly Uint8Array[]): Promise<Uint8Array[]> => transform(pieces, new CompressionStream("gzip"));
export const decompress = (pieces: readonly Uint8Array[]): Promise<Uint8Array[]> => transform(pieces, new DecompressionStream("gzip"));
