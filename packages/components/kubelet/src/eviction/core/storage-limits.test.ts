import { container, pod } from "../../testing/pod-fixtures.js";
import { brokenStorageLimit, hasStorageLimit } from "./storage-limits.js";

const limited = (name: string, limit: string) => container(name, { resources: { limits: { "ephemeral-storage": limit } } });
const using = (containers: Record<string, number>, volumes: Record<string, number> = {}) => {
  const uses = Object.entries(containers).map(([name, storageBytes]) => [name, { memoryBytes: 0, storageBytes }] as const);
  const storageBytes = [...Object.values(containers), ...Object.values(volumes)].reduce((sum, bytes) => sum + bytes, 0);
  return { memoryBytes: 0, storageBytes, containers: new Map(uses), volumes: new Map(Object.entries(volumes)) };
};

describe("brokenStorageLimit", () => {
  const cache = { name: "cache", emptyDir: { sizeLimit: "1Mi" } };
  const two = [limited("a", "1Mi"), limited("b", "1Mi")];
  it.each([
    ["a full volume", pod({ containers: [container("a")], volumes: [cache] }), using({}, { cache: 2 ** 20 }), undefined],
    [
      "one beyond its limit",
      pod({ containers: [container("a")], volumes: [cache] }),
      using({}, { cache: 2 ** 20 + 1 }),
      'Usage of EmptyDir volume "cache" exceeds the limit "1Mi". ',
    ],
    [
      "one container beyond its own",
      pod({ containers: two }),
      using({ a: 2 ** 20 + 1 }),
      'Container a exceeded its local ephemeral storage limit "1Mi". ',
    ],
    [
      "all together, volumes included",
      pod({ containers: two }),
      using({ a: 2 ** 20, b: 2 ** 20 }, { scratch: 1 }),
      "Pod ephemeral local storage usage exceeds the total limit of containers 2Mi. ",
    ],
    [
      "within the larger limit of an init container",
      pod({ initContainers: [limited("fetch", "200Mi")], containers: two }),
      using({}, { data: 20 * 2 ** 20 }),
      undefined,
    ],
    [
      "beyond the only limit, which is a sidecar's",
      pod({ initContainers: [{ ...limited("proxy", "5M"), restartPolicy: "Always" }] }),
      using({}, { data: 5_000_001 }),
      "Pod ephemeral local storage usage exceeds the total limit of containers 5M. ",
    ],
    ["no limit", pod({ containers: [container("a")] }), using({ a: 2 ** 40 }), undefined],
  ])("%s", (_, given, used, message) => expect(brokenStorageLimit(given, used)?.[1]).toBe(message));

  it("asks for measuring only where there is a limit", () => {
    expect(hasStorageLimit(pod({ containers: [container("a")], volumes: [{ name: "v", emptyDir: {} }] }))).toBe(false);
    expect(hasStorageLimit(pod({ containers: two }))).toBe(true);
    expect(hasStorageLimit(pod({ initContainers: two }))).toBe(true);
  });
});
