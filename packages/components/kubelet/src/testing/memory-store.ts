import type { RecordStore } from "../devices/prepared-claims.js";

export function memoryStore<T extends { readonly uid: string }>(): RecordStore<T> {
  const records = new Map<string, T>();
  return {
    all: () => [...records.values()],
    write: async (record) => void records.set(record.uid, record),
    remove: async (uid) => void records.delete(uid),
  };
}
