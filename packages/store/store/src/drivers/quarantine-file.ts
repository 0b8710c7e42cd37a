// The quarantine mark as a file in the member's directory.
import { rmSync } from "node:fs";
import { readStateFile, writeDurably } from "@lenj/base/durable";
import type { QuarantineMark } from "./quarantine.js";

interface StoredQuarantine {
  readonly reason: string;
  readonly isRefilled: boolean;
  /** IDs in hexadecimal. */
  readonly peers: readonly { readonly id: string; readonly peerURLs: readonly string[] }[];
}

/** `folder` is the member's. */
export function quarantineFile(folder: string): QuarantineMark {
  const file = `${folder}/quarantine.json`;
  return {
    read: () => {
      const stored = readStateFile<StoredQuarantine>(file, "Replace the member");
      if (stored === undefined) return undefined;
      return { ...stored, peers: stored.peers.map(({ id, peerURLs }) => ({ id: BigInt(`0x${id}`), peerURLs })) };
    },
    write: ({ reason, peers, isRefilled }) => {
      const stored: StoredQuarantine = { reason, isRefilled, peers: peers.map(({ id, peerURLs }) => ({ id: id.toString(16), peerURLs })) };
      writeDurably(file, `${JSON.stringify(stored)}\n`);
    },
    clear: () => rmSync(file, { force: true }),
  };
}
