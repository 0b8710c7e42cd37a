import { decodeUTF8 } from "@lenj/base/bytes";
import type { BoltReader } from "@lenj/bbolt";
import { crc32c, decodeMain } from "@lenj/mvcc";

export type SnapshotStatus = Record<"hash" | "revision" | "totalKey" | "totalSize", number>;

/** What `etcdutl snapshot status` reports. */
export async function snapshotStatus(reader: BoltReader): Promise<SnapshotStatus> {
  const status = { hash: 0, revision: 0, totalKey: 0, totalSize: reader.sizeBytes };
  for await (const { name, bucket } of reader.buckets()) {
    status.hash = crc32c(name, status.hash);
    for await (const entries of reader.entries(bucket))
      for (const { key, value } of entries) {
        status.hash = crc32c(value, crc32c(key, status.hash));
        status.totalKey++;
        if (decodeUTF8(name) === "key") status.revision = decodeMain(key);
      }
  }
  return status;
}
