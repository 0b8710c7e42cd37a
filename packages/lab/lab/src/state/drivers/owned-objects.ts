// lenj-owned.json: the API objects that the lab still has to delete or restore.
import { readStateFile, removeDurably, writeDurably } from "@lenj/base/durable";
import type { ObjectReference } from "../../api/lab-client.js";
import type { ObjectList } from "../../api/session-objects.js";

export function ownedObjectsIn(state: string): ObjectList {
  const file = `${state}/lenj-owned.json`;
  return {
    read: () =>
      readStateFile<{ objects?: ObjectReference[] }>(file, "Delete it, and then what the last experiment has left.")?.objects ?? [],
    write: (objects) => (objects.length === 0 ? removeDurably(file) : writeDurably(file, JSON.stringify({ objects }))),
  };
}
