import type { corev1 } from "@lenj/proto/k8s";
import { defaultImageGCPolicy, type ImageUse, planImageGC } from "../../images/core/image-gc.js";
import { container, pod } from "../../testing/pod-fixtures.js";
import { chooseVictim, evictionReport, type NodeSupply, notePressures, shortages } from "./eviction.js";
import { parseThresholds } from "./thresholds.js";

const defaultThresholds = parseThresholds("memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%");
const plenty: NodeSupply = {
  memoryAvailableBytes: 2 ** 30,
  memoryCapacityBytes: 2 ** 32,
  nodefsAvailableBytes: 50,
  nodefsCapacityBytes: 100,
  nodefsInodesFree: 50,
  nodefsInodes: 100,
};

describe("shortages", () => {
  it.each([
    ["nothing", {}, []],
    ["at the threshold", { memoryAvailableBytes: 100 * 2 ** 20 }, []],
    ["memory", { memoryAvailableBytes: 100 * 2 ** 20 - 1 }, ["memory"]],
    ["disk", { nodefsAvailableBytes: 9 }, ["ephemeral-storage"]],
    ["inodes", { nodefsInodesFree: 4 }, ["inodes"]],
    ["a file system that counts no inodes", { nodefsInodesFree: 0, nodefsInodes: 0 }, []],
  ])("%s", (_, more, resources) => {
    expect(shortages({ ...plenty, ...more }, defaultThresholds).map((shortage) => shortage.resource)).toEqual(resources);
  });

  it.each([
    ["10%", 901, ["pids"]],
    ["10%", 900, []],
    ["50", 951, ["pids"]],
    ["50", 950, []],
  ])("below %s of processes when %i of 1000 run", (pidAvailable, count, resources) => {
    const found = shortages({ ...plenty, processes: { count, max: 1000 } }, parseThresholds(`pid.available<${pidAvailable}`));
    expect(found.map((shortage) => shortage.resource)).toEqual(resources);
  });

  it.each([
    ["memory.available<25%", []],
    ["memory.available < 25.1%", ["memory"]],
    ["nodefs.available<50,nodefs.inodesFree<50", []],
    ["nodefs.available<51,nodefs.inodesFree<51", ["ephemeral-storage", "inodes"]],
    ["memory.available<100%,nodefs.available<0%,imagefs.available<90%", []],
  ])("by %s", (text, resources) => {
    expect(shortages(plenty, parseThresholds(text)).map((shortage) => shortage.resource)).toEqual(resources);
  });

  it("is told in upstream's words", () => {
    const [shortage] = shortages({ ...plenty, memoryAvailableBytes: 50 * 2 ** 20 }, defaultThresholds);
    const hungry = pod({ containers: [container("app", { resources: { requests: { memory: "1Mi" } } }), container("other")] });
    const one = { memoryBytes: 2 ** 21, storageBytes: 0 };
    const used = { ...one, containers: new Map([["app", one]]), volumes: new Map() };
    expect(evictionReport(shortage as NonNullable<typeof shortage>, { pod: hungry, used }).annotations).toMatchObject({
      starved_resource: "memory",
      offending_containers: "app",
    });
    expect(evictionReport(shortage as NonNullable<typeof shortage>, { pod: hungry, used }).message).toBe(
      "The node was low on resource: memory. Threshold quantity: 100Mi, available: 50Mi. " +
        "Container app was using 2Mi, request is 1Mi, has larger consumption of memory. ",
    );
    const whole = pod({ resources: { requests: { memory: "1Mi" } } });
    expect(evictionReport(shortage as NonNullable<typeof shortage>, { pod: whole, used }).message).toContain(
      "50Mi. Pod web was using 2Mi, request is 1Mi",
    );
  });
});

describe("chooseVictim", () => {
  const candidate = (name: string, memoryBytes: number, spec: Partial<corev1.PodSpec> = {}, request = "100") => ({
    pod: pod({ containers: [container("app", { resources: { requests: { memory: request } } })], ...spec }, { name }),
    used: { memoryBytes, storageBytes: 0, containers: new Map(), volumes: new Map() },
  });
  it.each([
    ["who uses more than was requested", [candidate("below", 99), candidate("above", 101)], "above"],
    ["then the lower priority", [candidate("high", 900, { priority: 5 }), candidate("low", 101, { priority: 1 })], "low"],
    ["then who is furthest above the request", [candidate("some", 150), candidate("most", 300)], "most"],
    ["nobody critical", [candidate("critical", 900, { priority: 2_000_000_000 })], undefined],
    ["within the request when no other is left", [candidate("only", 1)], "only"],
  ])("%s", (_, candidates, name) => expect(chooseVictim(candidates, "memory")?.pod.metadata?.name).toBe(name));
});

it("of processes, the lowest priority with the most of them goes", () => {
  const candidate = (name: string, processes: number, priority: number) => ({
    pod: pod({ priority }, { name }),
    used: { memoryBytes: 0, storageBytes: 0, containers: new Map(), volumes: new Map(), processes },
  });
  const candidates = [candidate("important", 90, 5), candidate("few", 1, 0), candidate("many", 50, 0)];
  expect(chooseVictim(candidates, "pids")?.pod.metadata?.name).toBe("many");
});

describe("notePressures", () => {
  it("keeps a pressure for the transition period after it was last seen", () => {
    const short = [{ resource: "inodes", available: "1", threshold: "5" } as const];
    const seen = notePressures(new Map(), short, 1_000, 300);
    expect([...notePressures(seen, [], 1_299, 300).keys()]).toEqual(["DiskPressure"]);
    expect([...notePressures(seen, [], 1_300, 300).keys()]).toEqual([]);
  });
});

describe("planImageGC", () => {
  const image = (id: string, more: Partial<ImageUse> = {}): ImageUse => ({
    id,
    sizeBytes: 3,
    pinned: false,
    firstSeenMs: 0,
    lastUsedMs: 0,
    inUse: false,
    ...more,
  });
  const now = 1_000_000;
  const removed = (images: ImageUse[], availableBytes: number): string[] =>
    planImageGC(images, { capacityBytes: 100, availableBytes }, defaultImageGCPolicy, now).map((entry) => entry.id);

  it("does nothing below 85 % in use", () => expect(removed([image("a")], 16)).toEqual([]));
  it("frees down to 80 %, the least recently used first", () => {
    const images = [image("new", { lastUsedMs: 3 }), image("old", { lastUsedMs: 1 }), image("mid", { lastUsedMs: 2 })];
    expect(removed(images, 15)).toEqual(["old", "mid"]);
  });
  it("keeps what is in use, pinned or young", () => {
    const images = [image("used", { inUse: true }), image("pinned", { pinned: true }), image("young", { firstSeenMs: now - 119_999 })];
    expect(removed(images, 0)).toEqual([]);
  });
  it("does not divide by a file system of unknown size", () => {
    expect(planImageGC([image("a")], { capacityBytes: 0, availableBytes: 0 }, defaultImageGCPolicy, now)).toEqual([]);
  });
});

it("evicts a pod without statistics first", () => {
  const used = { memoryBytes: 2 ** 30, storageBytes: 0, containers: new Map(), volumes: new Map() };
  const pending = { pod: pod({ priority: 10 }), used: undefined };
  expect(chooseVictim([{ pod: pod({}), used }, pending], "memory")).toBe(pending);
});
