import type { corev1 } from "@lenj/proto/k8s";
import { type TestWrite, testWrite, type WriteFacts } from "../../testing/admission-write.js";
import { MemoryReader } from "../../testing/memory-reader.js";
import { podSecurity } from "./plugin.js";
import { findViolations, openPolicy } from "./policy.js";

const hardened: corev1.Container["securityContext"] = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  runAsNonRoot: true,
  seccompProfile: { type: "RuntimeDefault" },
};
const good = (more: Partial<corev1.Container> = {}): corev1.Container => ({ name: "c", image: "i", securityContext: hardened, ...more });
const withContext = (more: Partial<corev1.SecurityContext>): corev1.Container => good({ securityContext: { ...hardened, ...more } });

function verdict(
  level: "baseline" | "restricted",
  spec: Partial<corev1.PodSpec>,
  version = "latest",
  annotations = {},
): string | undefined {
  return findViolations({ level, version }, { spec: { containers: [good()], ...spec }, annotations })?.details;
}

describe("the standard baseline", () => {
  it.each<[string, Partial<corev1.PodSpec>]>([
    ["host namespaces (hostNetwork=true, hostPID=true)", { hostNetwork: true, hostPID: true }],
    ['hostPath volumes (volume "v")', { volumes: [{ name: "v", hostPath: { path: "/" } }] }],
    [
      'hostPort (containers "a", "b" use hostPorts 80, 81)',
      {
        containers: [
          good({ name: "a", ports: [{ containerPort: 1, hostPort: 81 }] }),
          good({ name: "b", ports: [{ containerPort: 1, hostPort: 80 }] }),
        ],
      },
    ],
    ['privileged (container "c" must not set securityContext.privileged=true)', { containers: [withContext({ privileged: true })] }],
    [
      'non-default capabilities (container "c" must not include "NET_ADMIN", "SYS_ADMIN" in securityContext.capabilities.add)',
      { containers: [withContext({ capabilities: { add: ["SYS_ADMIN", "CHOWN", "NET_ADMIN"] } })] },
    ],
    [
      'seccompProfile (pod and container "c" must not set securityContext.seccompProfile.type to "Unconfined")',
      {
        securityContext: { seccompProfile: { type: "Unconfined" } },
        containers: [withContext({ seccompProfile: { type: "Unconfined" } })],
      },
    ],
    [
      'seLinuxOptions (pod set forbidden securityContext.seLinuxOptions: type "spc_t"; user may not be set)',
      { securityContext: { seLinuxOptions: { type: "spc_t", user: "root" } } },
    ],
    [
      "forbidden sysctls (kernel.msgmax)",
      {
        securityContext: {
          sysctls: [
            { name: "kernel.msgmax", value: "1" },
            { name: "net.ipv4.tcp_rmem", value: "1" },
          ],
        },
      },
    ],
    [
      'probe or lifecycle host (container "c" uses probe or lifecycle host "10.0.0.1")',
      { containers: [good({ livenessProbe: { httpGet: { port: 80, host: "10.0.0.1" } } })] },
    ],
  ])("refuses %s", (expected, spec) => {
    expect(verdict("baseline", spec)).toBe(expected);
  });

  it("lets ordinary pods be, and is held to the rules of its version", () => {
    expect(verdict("baseline", { containers: [{ name: "c", image: "i" }] })).toBeUndefined();
    const tuned = { securityContext: { sysctls: [{ name: "net.ipv4.tcp_rmem", value: "1" }] } };
    expect(verdict("baseline", tuned, "v1.31")).toBe("forbidden sysctls (net.ipv4.tcp_rmem)");
    expect(verdict("baseline", tuned, "v1.32")).toBeUndefined();
    expect(verdict("baseline", {}, "latest", { "container.apparmor.security.beta.kubernetes.io/c": "unconfined" })).toBe(
      'forbidden AppArmor profile (annotation must not set AppArmor profile type to "container.apparmor.security.beta.kubernetes.io/c="unconfined"")',
    );
  });
});

describe("the standard restricted", () => {
  it("says all that an ordinary pod lacks", () => {
    expect(verdict("restricted", { containers: [{ name: "c", image: "i" }] })).toBe(
      'allowPrivilegeEscalation != false (container "c" must set securityContext.allowPrivilegeEscalation=false), ' +
        'unrestricted capabilities (container "c" must set securityContext.capabilities.drop=["ALL"]), ' +
        'runAsNonRoot != true (pod or container "c" must set securityContext.runAsNonRoot=true), ' +
        'seccompProfile (pod or container "c" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")',
    );
  });

  it.each<[string | undefined, Partial<corev1.PodSpec>]>([
    [undefined, {}],
    [
      'restricted volume types (volume "v" uses restricted volume type "hostPath")',
      {
        volumes: [
          { name: "v", hostPath: { path: "/" } },
          { name: "w", emptyDir: {} },
        ],
      },
    ],
    ["runAsUser=0 (pod must not set runAsUser=0)", { securityContext: { runAsUser: 0 } }],
    [undefined, { securityContext: { runAsUser: 0 }, hostUsers: false }],
    [
      'runAsNonRoot != true (container "c" must not set securityContext.runAsNonRoot=false)',
      { containers: [withContext({ runAsNonRoot: false })] },
    ],
  ])("says %s", (expected, spec) => {
    expect(verdict("restricted", spec)).toBe(expected);
  });
});

describe("PodSecurity", () => {
  const labelled = (labels: Record<string, string>): object => ({
    metadata: {
      name: "ns",
      labels: Object.fromEntries(Object.entries(labels).map(([mode, value]) => [`pod-security.kubernetes.io/${mode}`, value])),
    },
  });
  const run = async (labels: Record<string, string>, facts: Partial<WriteFacts>): Promise<TestWrite & { refusal?: string }> => {
    const reader = new MemoryReader();
    reader.put({ group: "", resource: "namespaces" }, labelled(labels));
    reader.put(
      { group: "", resource: "pods" },
      ...["b", "a", "c"].map((name) => ({ metadata: { name, namespace: "ns" }, spec: { hostPID: name !== "c" } })),
    );
    const plugin = podSecurity({ reader, enabled: [], disabled: [], tolerationSeconds: { notReady: 0, unreachable: 0 } });
    const write = testWrite({ of: "/pods", namespace: "ns", ...facts });
    try {
      await plugin.validate?.(write);
      return write;
    } catch (error) {
      return { ...write, refusal: (error as Error).message };
    }
  };
  const pod = { metadata: { name: "p" }, spec: { hostPID: true, containers: [good()] } };
  const problem = "host namespaces (hostPID=true)";

  it("refuses, warns and notes by the namespace's labels", async () => {
    expect(await run({ enforce: "baseline" }, { object: pod })).toMatchObject({
      refusal: `pods "p" is forbidden: violates PodSecurity "baseline:latest": ${problem}`,
      warnings: [],
    });
    expect(await run({ warn: "baseline", "warn-version": "v1.30", audit: "restricted" }, { object: pod })).toMatchObject({
      warnings: [`would violate PodSecurity "baseline:v1.30": ${problem}`],
      auditAnnotations: {
        "pod-security.kubernetes.io/enforce-policy": "privileged:latest",
        "pod-security.kubernetes.io/audit-violations": `would violate PodSecurity "restricted:latest": ${problem}`,
      },
    });
    expect(await run({}, { object: pod })).toMatchObject({ warnings: [] });
  });

  it("only warns of what a Deployment would make", async () => {
    const deployment = { metadata: { name: "d" }, spec: { template: { spec: pod.spec } } };
    const write = await run({ enforce: "baseline" }, { of: "apps/deployments", object: deployment });
    expect(write.refusal).toBeUndefined();
    expect(write.warnings).toEqual([`would violate PodSecurity "baseline:latest": ${problem}`]);
  });

  it("lets pods that are there change, unless they get other programs", async () => {
    const change = (image: string): Partial<WriteFacts> => ({
      operation: "UPDATE",
      old: pod,
      object: { ...pod, spec: { ...pod.spec, containers: [good({ image })] } },
    });
    expect((await run({ enforce: "baseline" }, change("i"))).refusal).toBeUndefined();
    expect((await run({ enforce: "baseline" }, change("other"))).refusal).toContain("violates PodSecurity");
  });

  it("wants readable labels, and tells who makes a namespace stricter about its pods", async () => {
    const facts = { of: "/namespaces", namespace: "ns", name: "ns" };
    expect((await run({}, { ...facts, object: labelled({ enforce: "strict", "warn-version": "1.2" }) })).refusal).toBe(
      'Namespace "ns" is invalid: [metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: "strict": must be one of privileged, baseline, restricted, metadata.labels[pod-security.kubernetes.io/warn-version]: Invalid value: "1.2": must be "latest" or "v1.x"]',
    );
    const write = await run({}, { ...facts, operation: "UPDATE", old: labelled({}), object: labelled({ enforce: "baseline" }) });
    expect(write.warnings).toEqual([
      'existing pods in namespace "ns" violate the new PodSecurity enforce level "baseline:latest"',
      "a (and 1 other pod): host namespaces",
    ]);
  });
});

describe("PodSecurity, by its settings", () => {
  const labels = { "pod-security.kubernetes.io/enforce": "baseline" };
  const exemptions = { usernames: new Set<string>(), namespaces: new Set(["free"]), runtimeClasses: new Set(["safe"]) };
  async function judged(facts: WriteFacts, release = "1.36"): Promise<TestWrite> {
    const reader = new MemoryReader();
    reader.put({ group: "", resource: "namespaces" }, { metadata: { name: "ns", labels } });
    reader.put({ group: "", resource: "pods" }, {
      metadata: { name: "p", namespace: "ns" },
      spec: { runtimeClassName: "safe", hostPID: true },
    } as never);
    const write = testWrite({ namespace: "ns", ...facts });
    await podSecurity({
      reader,
      emulation: { release, gates: {} },
      podSecurity: { defaults: openPolicy, exemptions },
      enabled: [],
      disabled: [],
      tolerationSeconds: { notReady: 1, unreachable: 1 },
    }).validate?.(write);
    return write;
  }

  it("knows only the rules of the emulated release", async () => {
    const pod = (spec: object): WriteFacts => ({ of: "/pods", object: { spec } });
    const probing = pod({ containers: [good({ livenessProbe: { tcpSocket: { host: "h", port: 1 } } })] });
    await expect(judged(probing, "1.33")).resolves.toBeDefined();
    await expect(judged(probing, "1.34")).rejects.toThrow("probe or lifecycle host");
    const unmasked = pod({ hostUsers: false, containers: [withContext({ procMount: "Unmasked" })] });
    await expect(judged(unmasked, "1.34")).rejects.toThrow("procMount");
    await expect(judged(unmasked, "1.35")).resolves.toBeDefined();
  });

  it("warns that the labels of an exempt namespace have no effect", async () => {
    const { warnings } = await judged({ of: "/namespaces", object: { metadata: { name: "free", labels } } });
    expect(warnings).toEqual(['namespace "free" is exempt from Pod Security, and the policy (enforce=baseline:latest) will be ignored']);
  });

  it("does not warn of existing pods with an exempt RuntimeClass", async () => {
    const { warnings } = await judged({ operation: "UPDATE", of: "/namespaces", old: {}, object: { metadata: { name: "ns", labels } } });
    expect(warnings).toEqual([]);
  });
});
