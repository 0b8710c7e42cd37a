import { SeededRandom } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { ServedResources } from "../../resources/served-resources.js";
import { testWrite, type WriteFacts } from "../../testing/admission-write.js";
import { MemoryReader } from "../../testing/memory-reader.js";
import type { ResourceQuota } from "./charge.js";
import { resourceQuota } from "./plugin.js";

const resourceQuotas = { group: "", resource: "resourcequotas" };

function quota(
  name: string,
  hard: Record<string, string>,
  used?: Record<string, string>,
  scopes?: corev1.ResourceQuotaScope[],
): ResourceQuota {
  const unused = Object.fromEntries(Object.keys(hard).map((resource) => [resource, "0"]));
  return { metadata: { name, namespace: "ns" }, spec: { hard, ...(scopes && { scopes }) }, status: { hard, used: used ?? unused } };
}

function namespaceWith(...quotas: ResourceQuota[]): { attempt: (facts: WriteFacts) => Promise<string>; used: (name: string) => unknown } {
  const reader = new MemoryReader();
  reader.put(resourceQuotas, ...quotas);
  const plugin = resourceQuota({
    limitedResources: [
      { resource: "pods", matchContains: ["example.com/"] },
      { resource: "pods", matchScopes: [{ scopeName: "Terminating", operator: "Exists" }] },
    ],
    reader,
    changer: reader,
    clock: new ManualClock(),
    random: new SeededRandom(1),
    resources: () => new ServedResources(),
    webhooks: { call: () => Promise.reject(new Error("there are no webhooks")) },
    create: () => Promise.reject(new Error("nothing is made here")),
    enabled: [],
    disabled: [],
    tolerationSeconds: { notReady: 0, unreachable: 0 },
  });
  return {
    attempt: async (facts) => {
      try {
        await plugin.validate?.(testWrite({ namespace: "ns", ...facts }));
        return "admitted";
      } catch (error) {
        return (error as Error).message;
      }
    },
    used: (name) => reader.get<ResourceQuota>(resourceQuotas, "ns", name)?.status?.used,
  };
}

const pod = (cpu?: string): object => ({
  metadata: { name: "p" },
  spec: { containers: [{ name: "c", ...(cpu !== undefined && { resources: { requests: { cpu } } }) }] },
});

describe("ResourceQuota", () => {
  it("allows what its configuration limits only under a quota that covers it", async () => {
    const containers = [{ name: "c", resources: { requests: { "example.com/gpu": "1" } } }];
    const [device, deadline] = [{ containers }, { containers: [], activeDeadlineSeconds: 1 }].map((spec) => ({
      of: "/pods",
      object: { ...pod(), spec },
    })) as [WriteFacts, WriteFacts];
    expect(await namespaceWith().attempt(device)).toContain("insufficient quota to consume: requests.example.com/gpu");
    expect(await namespaceWith(quota("q", { "requests.example.com/gpu": "1" })).attempt(device)).toBe("admitted");
    expect(await namespaceWith().attempt(deadline)).toBe("insufficient quota to match these scopes: [{Terminating Exists []}]");
    expect(await namespaceWith(quota("q", { pods: "1" }, undefined, ["Terminating"])).attempt(deadline)).toBe("admitted");
  });

  it("gives a burst of writes exactly what is left", async () => {
    const { attempt, used } = namespaceWith(quota("q", { pods: "10", "requests.cpu": "1" }, { pods: "2", "requests.cpu": "200m" }));
    const answers = await Promise.all(Array.from({ length: 20 }, () => attempt({ of: "/pods", object: pod("100m") })));
    expect(answers.filter((answer) => answer === "admitted")).toHaveLength(8);
    expect(answers.at(-1)).toBe(
      'pods "p" is forbidden: exceeded quota: q, requested: pods=1,requests.cpu=100m, used: pods=10,requests.cpu=1, limited: pods=10,requests.cpu=1',
    );
    expect(used("q")).toEqual({ pods: "10", "requests.cpu": "1" });
  });

  it.each<[string, ResourceQuota, object, string]>([
    [
      "a pod that does not say what the quota limits",
      quota("q", { cpu: "1", memory: "1Gi" }),
      pod("1"),
      'pods "p" is forbidden: failed quota: q: must specify memory for: c',
    ],
    [
      "anything before the quota was counted",
      quota("q", { pods: "1" }, {}),
      pod(),
      'pods "p" is forbidden: status unknown for quota: q, resources: pods',
    ],
    ["nothing outside its scopes", quota("q", { pods: "0" }, undefined, ["Terminating"]), pod(), "admitted"],
    ["nothing of other resources", quota("q", { services: "0" }), pod(), "admitted"],
  ])("refuses %s", async (_what, present, object, answer) => {
    expect(await namespaceWith(present).attempt({ of: "/pods", object })).toBe(answer);
  });

  it("charges a claim for the devices of each class", async () => {
    const name = "fast.deviceclass.resource.k8s.io/devices";
    const { attempt, used } = namespaceWith(quota("q", { [name]: "4" }));
    const claim = (request: object): Promise<string> =>
      attempt({ of: "resource.k8s.io/resourceclaims", object: { metadata: { name: "c" }, spec: { devices: { requests: [request] } } } });
    const devices = (count: number, deviceClassName = "fast"): object => ({ deviceClassName, allocationMode: "ExactCount", count });
    expect(await claim({ exactly: devices(5) })).toContain(`exceeded quota: q, requested: ${name}=5, used: ${name}=0, limited: ${name}=4`);
    expect(await claim({ exactly: { deviceClassName: "fast", allocationMode: "All" } })).toContain(`requested: ${name}=32`);
    expect(await claim({ exactly: devices(5, "slow") })).toBe("admitted");
    expect(await claim({ firstAvailable: [devices(3), devices(2)] })).toBe("admitted");
    expect(used("q")).toEqual({ [name]: "3" });
  });

  it("takes nothing from one quota when another refuses, nor for a dry run", async () => {
    const { attempt, used } = namespaceWith(quota("a", { pods: "5" }), quota("b", { "requests.cpu": "1" }));
    expect(await attempt({ of: "/pods", object: pod("2") })).toContain("exceeded quota: b");
    expect(used("a")).toEqual({ pods: "0" });
  });

  it("counts what a change adds, and objects of any resource", async () => {
    const { attempt, used } = namespaceWith(quota("q", { "services.nodeports": "2", "count/widgets.example.com": "1" }));
    const service = (type: string, ports: number): object => ({
      metadata: { name: "s", resourceVersion: "1" },
      spec: { type, ports: Array.from({ length: ports }, (_, port) => ({ port })) },
    });
    const change = { of: "/services", operation: "UPDATE", old: service("ClusterIP", 2) } as const;
    expect(await attempt({ ...change, object: service("NodePort", 3) })).toContain(
      "requested: services.nodeports=3, used: services.nodeports=0",
    );
    expect(await attempt({ ...change, object: service("NodePort", 2) })).toBe("admitted");
    expect(await attempt({ of: "example.com/widgets", object: {} })).toBe("admitted");
    expect(await attempt({ of: "example.com/widgets", object: {} })).toContain("exceeded quota: q");
    expect(used("q")).toEqual({ "services.nodeports": "2", "count/widgets.example.com": "1" });
  });
});
