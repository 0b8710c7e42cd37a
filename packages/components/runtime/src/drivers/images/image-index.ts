// Reads a runtime's index of images, and migrates one that an earlier release stored.
import { readStateFile } from "@lenj/base/durable";

interface StoredEntry {
  readonly id: string;
  readonly trees?: readonly string[];
}

/** An entry without `trees` is a flattened image, whose one tree has the image's ID as its key. */
export const readImageIndex = <Entry extends Required<StoredEntry>>(file: string): Entry[] =>
  (readStateFile<StoredEntry[]>(file, "") ?? []).map((entry) => ({ trees: [entry.id.slice("sha256:".length)], ...entry }) as Entry);
