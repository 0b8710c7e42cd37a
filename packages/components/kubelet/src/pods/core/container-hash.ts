// What tells a container whose definition changed from one that is as it was made. Only name and image can change in a way that
// needs a new container.
import { fnv1a } from "@lenj/base";
import { decodeLatin1, encodeUTF8 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";

type Definition = Pick<corev1.Container, "name" | "image">;

/**
 * The hash that every kubelet writes down with a container, so that any of them may take over a node without restarting
 * what runs there. Upstream: HashContainer in pkg/kubelet/container/helpers.go, which hashes the printed bytes of the JSON.
 */
export function hashContainer(container: Definition): string {
  const bytes = encodeUTF8(goJSON({ image: container.image ?? "", name: container.name }));
  return fnv1a(`([]uint8)[${bytes.join(" ")}]`).toString(16);
}

/** Whether `hash` was written for this very definition. Containers without one are taken as they are. */
export function isMadeFrom(hash: string, container: Definition): boolean {
  return hash === "" || hash === hashContainer(container) || hash === earlierHash(container);
}

// As the first versions of this kubelet wrote it: their containers may still run.
function earlierHash(container: Definition): string {
  return fnv1a(decodeLatin1(encodeUTF8(JSON.stringify([container.name, container.image ?? ""]))))
    .toString(16)
    .padStart(8, "0");
}

// Go escapes what HTML would read.
function goJSON(value: unknown): string {
  return JSON.stringify(value).replace(/[<>&]/g, (letter) => `\\u00${letter.charCodeAt(0).toString(16)}`);
}
