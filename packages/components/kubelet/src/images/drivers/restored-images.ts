// The images that containers ran when their node was saved in a snapshot.
//
// Owns:  <root>/restored-images.json, which the snapshot provides: image IDs by "POD-UID/CONTAINER/IMAGE", and for image volumes by
//        "POD-UID/CONTAINER:VOLUME/IMAGE".
import { isDamaged, readStateFile, writeDurably } from "@lenj/base/durable";
import type { TakeRestored } from "../image-puller.js";

export function openRestoredImages(rootDirectory: string): TakeRestored {
  const file = `${rootDirectory}/restored-images.json`;
  const ids = new Map(Object.entries((isDamaged(file) ? undefined : readStateFile<Record<string, string>>(file, "")) ?? {}));
  return (uid, { name, image }) => {
    const key = `${uid}/${name}/${image}`;
    const id = ids.get(key);
    if (ids.delete(key)) writeDurably(file, JSON.stringify(Object.fromEntries(ids)));
    return id;
  };
}
